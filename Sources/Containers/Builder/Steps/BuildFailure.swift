import Dockerfile

/// Why a build has failed, and where.
struct BuildFailure: Error, CustomStringConvertible {
    let description: String
    /// Exit status of `docker build`.
    let exitCode: Int32
    /// In the Dockerfile, from 1 on.
    let line: Int?

    init(_ error: any Error, _ file: String, line: Int) {
        description = "\(file):\(line): \(error)"
        exitCode = (error as? RunStep.Failure)?.exitCode ?? 1
        self.line = line
    }

    init(_ error: any Error) {
        let failure = error as? BuildFailure
        description = failure?.description ?? String(describing: error)
        exitCode = failure?.exitCode ?? 1
        line = failure?.line ?? (error as? DockerfileError)?.line
    }
}
