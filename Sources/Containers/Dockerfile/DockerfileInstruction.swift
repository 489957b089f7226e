package import DockerAPI

/// An instruction of a Dockerfile. Variables in its words are not replaced yet, unless it says so.
package enum DockerfileInstruction: Equatable, Sendable {
    case from(BaseImage)
    case arguments([BuildArgument])
    case environment([Setting])
    case labels([Setting])
    case maintainer(String)
    case run(RunInstruction)
    case copy(CopyInstruction)
    case command(CommandText)
    case entrypoint(CommandText)
    case user(String)
    case workingDirectory(String)
    case stopSignal(String)
    case exposedPorts([String])
    case volumes([String])
    case shell([String])
    case healthCheck(HealthCheck)
    /// The instruction that builds on this image begin with, as text.
    case onBuild(String)

    /// `FROM image AS name`.
    package struct BaseImage: Equatable, Sendable {
        package var image: String
        /// In lower case.
        package var name: String?
        package var platform: String?
    }

    /// `ARG name=value`.
    package struct BuildArgument: Equatable, Sendable {
        package var name: String
        package var value: String?
    }

    package struct Setting: Equatable, Sendable {
        package var name: String
        package var value: String
    }

    /// A command as a list of words, or as one text for the shell.
    package struct CommandText: Equatable, Sendable {
        package var words: [String]
        package var isForShell: Bool

        /// The arguments of the process.
        package func arguments(shell: [String]) -> [String] { isForShell ? shell + words : words }
    }
}

/// `RUN`.
package struct RunInstruction: Equatable, Sendable {
    package var command: DockerfileInstruction.CommandText
    /// The values of `--mount`. `RunMount` reads them once their variables are known.
    package var mounts: [String] = []
    /// `default`, `none` or `host`.
    package var network: String?
    package var documents: [DockerfileLines.Document] = []
}

/// `COPY` and `ADD`.
package struct CopyInstruction: Equatable, Sendable {
    /// Whether it is `ADD`, which unpacks archives and fetches URLs.
    package var adds: Bool
    package var sources: [String]
    package var target: String
    /// Files that the Dockerfile itself brings, by their names among the sources.
    package var documents: [DockerfileLines.Document] = []
    package var from: String?
    package var owner: String?
    package var mode: String?
    package var isLinked = false
    package var keepsParents = false
    package var excluded: [String] = []
    /// The digest of the file at a URL: `sha256:…`.
    package var checksum: String?
    package var keepsGitFolder = false
}
