import DockerAPI
import Engine
import Images
import Platform

/// Reads folders of the client through its BuildKit session.
struct SessionFiles: Sendable {
    /// As clients call them.
    static let context = "context"
    static let dockerfile = "dockerfile"

    let session: BuildSession
    /// Where folders of builds are made.
    let scratchDirectory: String
    let trace: BuildTrace

    /// Small files of a folder, as far as they are there.
    func contents(of names: [String], in folder: String, _ step: BuildTrace.Step) async throws -> [String: [UInt8]] {
        let place = try await runOnThread(named: "build") { try StepFolder(in: scratchDirectory) }
        let start = trace.now
        let sync = FileSync(session: session, folder: folder, included: names)
        let bytes = try await sync.receive(into: place.path, limit: Int64(names.count * BuildContext.fileLimit)) { _ in
        }
        trace.count("transferring \(folder):", of: step, bytes, since: start, isDone: true)
        return try await runOnThread(named: "build") {
            let root = try RootDirectory(path: place.path)
            var result: [String: [UInt8]] = [:]
            for name in names { result[name] = try root.contents(of: name, limit: BuildContext.fileLimit) }
            return result
        }
    }

    /// The patterns in a folder's `.dockerignore`.
    func ignoredPatterns(of folder: String, _ step: BuildTrace.Step) async throws -> [String] {
        let name = ".dockerignore"
        return try Self.patterns(await contents(of: [name], in: folder, step)[name] ?? [])
    }

    /// Brings files of a folder into a context.
    func fill(
        _ context: BuildContext, from folder: String, without ignored: [String], needed: [String] = [], limit: Int64,
        _ title: String
    ) async throws {
        try await trace.step(title) { step in
            let (start, trace) = (trace.now, trace)
            let sync = FileSync(session: session, folder: folder, excluded: ignored, needed: needed)
            let bytes = try await sync.receive(into: context.path, limit: limit) { bytes in
                trace.count("transferring context:", of: step, bytes, since: start, isDone: false)
            }
            trace.count("transferring context:", of: step, bytes, since: start, isDone: true)
        }
    }

    /// The lines of a `.dockerignore` as clients want them: without comments, with clean paths.
    static func patterns(_ list: [UInt8], file: String = ".dockerignore") throws(EngineError) -> [String] {
        let lines: [IgnoreList.Line]
        do { lines = try IgnoreList.lines(of: list, file: file) } catch {
            throw EngineError(.invalid, error.description)
        }
        return lines.compactMap { line in
            let path = FileTree.names(line.pattern).map(FileTree.text).joined(separator: "/")
            return path.isEmpty ? nil : (line.keeps ? "!" : "") + path
        }
    }
}
