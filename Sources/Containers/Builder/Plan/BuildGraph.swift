import Engine
import Images
import Platform

/// The work of a build: steps that make files, each from the files of others. Steps that do not need each other may run
/// at the same time.
///
/// It knows nothing of Dockerfiles, so that other descriptions of builds can become one.
struct BuildGraph: Sendable {
    /// Files that a step begins with, or reads from.
    enum Files: Hashable, Sendable {
        /// None.
        case scratch
        /// The files of an image, by its name.
        case image(String)
        /// The files that the client has sent.
        case context
        /// The files of a step, by its place in `steps`.
        case step(Int)
    }

    struct Step: Sendable {
        /// Of the instruction that it stands for, among `instructions`.
        var instruction: Int
        /// Which it changes.
        var base: Files
        var action: Action

        /// All files that it needs.
        var inputs: Set<Files> {
            switch action {
            case .run(let run): Set([base] + run.mounts.compactMap(\.files))
            case .copy(let copy): Set([copy.isLinked ? .scratch : base] + copy.sources.compactMap(\.files))
            case .makeDirectory: [base]
            }
        }
    }

    enum Action: Sendable {
        case run(RunAction)
        case copy(CopyAction)
        /// With those above it that are missing. `owner` is a user of the files.
        case makeDirectory(String, owner: String)
    }

    /// A line that its user sees.
    struct Instruction: Sendable {
        var text: String
        /// Of the Dockerfile.
        var line: Int
        /// The step that it stands for; nil if it only says something about the image.
        var step: Int?
    }

    var steps: [Step] = []
    var instructions: [Instruction] = []
    /// The files of the image.
    var result = Files.scratch
    /// Without layers, and without times. Its history has an entry for each instruction.
    var image: ImageConfiguration
    /// For each entry that is added to the history, the step that made its layer.
    var historySteps: [Int?] = []
    /// Warnings for the user.
    var warnings: [String] = []
}

/// A command in a container. A field that affects the result must be part of the `BuildKey`.
struct RunAction: Sendable, Equatable {
    struct Mount: Sendable, Equatable {
        enum Kind: Sendable, Equatable {
            /// A path in `files`.
            case bind(path: String)
            /// A folder that later builds find again, by its name.
            case cache(name: String, isShared: Bool, mode: UInt32, user: UInt32, group: UInt32)
            case temporary(bytes: Int64?)
            case secret(id: String, isRequired: Bool, mode: UInt32, user: UInt32, group: UInt32)
            /// The socket of an SSH agent.
            case agent(id: String, isRequired: Bool, mode: UInt32, user: UInt32, group: UInt32)
            /// A script that the Dockerfile brings.
            case script(String)
        }

        var kind: Kind
        /// Absolute; empty for a secret that is only a variable.
        var target: String
        /// The variable that has a secret as its value.
        var variable: String?
        var isReadOnly = false
        var files: BuildGraph.Files?
    }

    var arguments: [String]
    /// `NAME=value`.
    var environment: [String]
    /// Likewise, but its values change nothing: another one still finds the step in the cache.
    var unnoticedEnvironment: [String] = []
    var workingDirectory: String
    var user: String
    var mounts: [Mount] = []
    /// Volumes of the image so far: the command finds these directories, as it does with Docker's classic builder.
    var volumes: [String] = []
    /// `none` or `host`; nil takes what the build says.
    var network: String?
}

/// Files that are copied. A field that affects the result must be part of the `BuildKey`.
struct CopyAction: Sendable, Equatable {
    enum Source: Sendable, Hashable {
        /// The files that match a pattern.
        case paths(BuildGraph.Files, String)
        case content(name: String, String)
        /// The file of a URL, whose content must have this digest (`sha256:...`) if one is given.
        case download(String, checksum: String?)
        /// The files of a git repository, `URL#REF:DIRECTORY`.
        case repository(String, keepsGitFolder: Bool)

        var files: BuildGraph.Files? {
            if case .paths(let files, _) = self { files } else { nil }
        }

        /// Whether it must be fetched from elsewhere.
        var isRemote: Bool {
            switch self {
            case .paths, .content: false
            case .download, .repository: true
            }
        }
    }

    var sources: [Source]
    /// Absolute. A slash at its end says that it is a directory.
    var target: String
    /// `user[:group]` of the files it copies to; nil keeps those of another stage or image, and is 0:0 for others.
    var owner: String?
    var mode: ModeChange?
    /// Makes a layer that does not depend on what is below it.
    var isLinked = false
    var keepsParents = false
    /// Unpacks archives of the context.
    var unpacks = false
    /// Patterns.
    var excluded: [String] = []

    /// Whether the target is written as a directory, so that files keep their names there.
    var isForDirectory: Bool { target.hasSuffix("/") }

    /// Whether the layer depends on the files below it. A linked layer does only if the owner's name is looked up there.
    var readsBase: Bool { !isLinked || owner?.utf8.contains { !$0.isDigit && $0 != UInt8(ascii: ":") } == true }
}
