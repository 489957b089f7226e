import DockerAPI

/// An instruction of a Dockerfile. Variables in its words are not replaced yet, unless it says so.
enum DockerfileInstruction: Equatable, Sendable {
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
    struct BaseImage: Equatable, Sendable {
        var image: String
        /// In lower case.
        var name: String?
        var platform: String?
    }

    /// `ARG name=value`.
    struct BuildArgument: Equatable, Sendable {
        var name: String
        var value: String?
    }

    struct Setting: Equatable, Sendable {
        var name: String
        var value: String
    }

    /// A command as a list of words, or as one text for the shell.
    struct CommandText: Equatable, Sendable {
        var words: [String]
        var isForShell: Bool

        /// The arguments of the process.
        func arguments(shell: [String]) -> [String] { isForShell ? shell + words : words }
    }
}

/// `RUN`.
struct RunInstruction: Equatable, Sendable {
    var command: DockerfileInstruction.CommandText
    /// The values of `--mount`. `RunMount` reads them once their variables are known.
    var mounts: [String] = []
    /// `default`, `none` or `host`.
    var network: String?
    var documents: [DockerfileLines.Document] = []
}

/// `COPY` and `ADD`.
struct CopyInstruction: Equatable, Sendable {
    /// Whether it is `ADD`, which unpacks archives and fetches URLs.
    var adds: Bool
    var sources: [String]
    var target: String
    /// Files that the Dockerfile itself brings, by their names among the sources.
    var documents: [DockerfileLines.Document] = []
    var from: String?
    var owner: String?
    var mode: String?
    var isLinked = false
    var keepsParents = false
    var excluded: [String] = []
    /// Of what a URL gives: `sha256:…`.
    var checksum: String?
    var keepsGitFolder = false
}
