import Dockerfile
import Engine
import Images
import Platform

/// Turns a Dockerfile into a graph of steps. Only the target stage and those that it needs become part of it.
///
/// Source: Dockerfile reference.
struct BuildPlanner {
    /// The user's options for a build.
    struct Options: Sendable {
        var arguments: [String: String] = [:]
        /// A stage by name or number; nil is the last one.
        var target: String?
        var labels: [String: String] = [:]
        /// Whether the client lets single steps use the network of the host: a Dockerfile may be of somebody else.
        var allowsHostNetwork = false
        /// Begins the names of cache mounts. Builds with another scope can neither read nor fill these folders.
        var cacheScope = ""
        /// The names of the additional contexts. Each replaces a stage of the same name.
        var contextNames: Set<String> = []

        init() {}
    }

    enum Outcome {
        case ready(BuildGraph)
        /// Images whose configuration must be known first.
        case needs(Set<String>)
    }

    typealias Problem = InstructionParser.Problem

    /// Variables for proxies, which need no `ARG`, and leave no trace.
    static let proxies: Set<String> = [
        "HTTP_PROXY", "http_proxy", "HTTPS_PROXY", "https_proxy", "FTP_PROXY", "ftp_proxy", "NO_PROXY", "no_proxy",
        "ALL_PROXY", "all_proxy",
    ]

    let file: Dockerfile
    let options: Options
    let images: [String: ImageConfiguration]
    let platform = BuildPlatform.current
    /// The platform's arguments, and those declared before the first `FROM`.
    var globals: [String: String]
    var graph: BuildGraph
    var missing: Set<String> = []
    /// Of the stages that are needed.
    var states: [Int: StageState] = [:]
    var usedArguments: Set<String>

    /// - Parameter images: the configurations of images that are known, by the names in the Dockerfile.
    static func plan(
        _ file: Dockerfile, _ options: Options, images: [String: ImageConfiguration]
    ) throws(DockerfileError) -> Outcome {
        var planner = BuildPlanner(file: file, options: options, images: images)
        return try planner.run()
    }

    private init(file: Dockerfile, options: Options, images: [String: ImageConfiguration]) {
        self.file = file
        self.options = options
        self.images = images
        globals = BuildPlatform.current.variables
        for name in globals.keys { if let value = options.arguments[name] { globals[name] = value } }
        usedArguments = Set(globals.keys)
        graph = BuildGraph(image: BuildPlatform.current.emptyImage)
    }

    private mutating func run() throws(DockerfileError) -> Outcome {
        for line in file.arguments {
            try at(line.number) { planner throws(Problem) in try planner.addGlobals(line.instruction) }
        }
        var target = file.stages.count - 1
        if let name = options.target, !name.isEmpty {
            guard let stage = file.stage(named: name) else {
                throw DockerfileError(
                    file: file.file, line: 1, message: "target stage \"\(name.prefix(80))\" could not be found")
            }
            target = stage
        }
        guard var state = try state(of: target), missing.isEmpty else { return .needs(missing) }
        if !options.labels.isEmpty {
            state.execution.labels = (state.execution.labels ?? [:]).merging(options.labels) { $1 }
            addHistory("LABEL", step: nil, to: &state)
        }
        number()
        graph.result = state.files
        graph.image = state.image
        graph.historySteps = state.historySteps
        let unused = Set(options.arguments.keys).subtracting(usedArguments).subtracting(Self.proxies)
        if !unused.isEmpty {
            let names = unused.sorted().joined(separator: " ")
            graph.warnings.append("One or more build-args [\(names)] were not consumed")
        }
        return .ready(graph)
    }

    /// Puts the instructions into the order of the file.
    private mutating func number() {
        let order = states.keys.sorted().flatMap { states[$0]?.instructions ?? [] }
        let places = Dictionary(uniqueKeysWithValues: order.enumerated().map { ($1, $0) })
        graph.instructions = order.map { graph.instructions[$0] }
        for step in graph.steps.indices {
            graph.steps[step].instruction = places[graph.steps[step].instruction] ?? 0
        }
    }

    /// Names the line in what `body` throws.
    private mutating func at<T>(
        _ line: Int, _ body: (inout BuildPlanner) throws(Problem) -> T
    ) throws(DockerfileError) -> T {
        do { return try body(&self) } catch {
            throw DockerfileError(file: file.file, line: line, message: error.description)
        }
    }

    // MARK: Variables

    func expand(_ text: String, _ value: @escaping (String) -> String?) throws(Problem) -> String {
        try Self.expand(text, file.escape, value)
    }

    static func expand(
        _ text: String, _ escape: UInt8, _ value: @escaping (String) -> String?
    ) throws(Problem) -> String {
        do { return try WordExpansion(escape: escape, value).expand(text) } catch {
            throw Problem("\(error.description) in \"\(text.prefix(200))\"")
        }
    }

    private mutating func addGlobals(_ instruction: DockerfileInstruction) throws(Problem) {
        guard case .arguments(let arguments) = instruction else { return }
        for argument in arguments {
            let known = globals
            globals[argument.name] = try value(of: argument) { known[$0] }
        }
    }

    /// The value of an `ARG`: the one given to the build, else its default, else the one from before the first stage.
    ///
    /// - Parameter variables: for the default.
    mutating func value(
        of argument: DockerfileInstruction.BuildArgument, _ variables: @escaping (String) -> String?
    ) throws(Problem) -> String? {
        usedArguments.insert(argument.name)
        if let given = options.arguments[argument.name] { return given }
        guard let text = argument.value else { return globals[argument.name] }
        return try expand(text, variables)
    }

    // MARK: Stages

    /// A stage with all its instructions; nil if an image is not known yet.
    private mutating func state(of index: Int) throws(DockerfileError) -> StageState? {
        if let state = states[index] { return state }
        let stage = file.stages[index]
        if let name = stage.base.name, options.contextNames.contains(name) {
            let files = imageFiles(name)
            states[index] = images[name].map { StageState(files: files, image: $0) }
            return states[index]
        }
        let begun = try at(stage.line.number) { planner throws(Problem) in try planner.begin(stage, index) }
        guard var state = begun else { return nil }
        graph.instructions.append(.init(text: stage.line.text, line: stage.line.number))
        state.instructions = [graph.instructions.count - 1]
        for line in state.takeTriggers(file, stage) + stage.lines.map(Result.success) {
            let line = try line.get()
            for other in try dependencies(of: line, in: index) where try self.state(of: other) == nil { return nil }
            try at(line.number) { planner throws(Problem) in try planner.add(line, to: &state, stage: index) }
        }
        states[index] = state
        return state
    }

    /// The stages that an instruction copies from.
    private func dependencies(of line: Dockerfile.Line, in index: Int) throws(DockerfileError) -> [Int] {
        let names: [String]
        switch line.instruction {
        case .copy(let copy): names = [copy.from].compactMap(\.self)
        case .run(let run): names = run.mounts.compactMap(RunMount.from(in:))
        default: return []
        }
        var result: [Int] = []
        for name in names {
            guard let stage = file.stage(named: name) else { continue }
            guard stage < index else {
                throw DockerfileError(
                    file: file.file, line: line.number,
                    message:
                        "cannot copy from stage \"\(name.prefix(80))\": it must be defined before the current stage")
            }
            result.append(stage)
        }
        return result
    }

    /// The files that `--from` names: those of an earlier stage or an image, or without a name the context.
    mutating func files(from name: String?) throws(Problem) -> BuildGraph.Files {
        guard let name, !name.isEmpty else { return .context }
        guard !name.contains(byte: "$") else {
            throw Problem("from=\(name.prefix(80)) cannot have variables: add a stage FROM \(name.prefix(80)) AS NAME")
        }
        if let stage = file.stage(named: name) { return states[stage]?.files ?? .scratch }
        return name == "scratch" ? .scratch : imageFiles(name)
    }

    private mutating func imageFiles(_ name: String) -> BuildGraph.Files {
        if images[name] == nil { missing.insert(name) }
        return .image(name)
    }

    private mutating func begin(_ stage: Dockerfile.Stage, _ index: Int) throws(Problem) -> StageState? {
        let lookup = { [globals] (name: String) in globals[name] }
        let name = try expand(stage.base.image, lookup)
        guard !name.isEmpty else { throw Problem("base name (\(stage.base.image)) should not be blank") }
        if let wanted = try stage.base.platform.map({ text throws(Problem) in try expand(text, lookup) }),
            !platform.serves(wanted)
        {
            throw Problem("--platform=\(wanted.prefix(40)) is not supported yet: this node is \(platform.name)")
        }
        let former = file.stages[..<index].lastIndex { $0.base.name == name.lowercased() }
        if let former {
            do {
                guard var state = try state(of: former) else { return nil }
                state.hasOwnCommand = false
                return state
            } catch { throw Problem(error.message) }
        }
        if name == "scratch" { return StageState(files: .scratch, image: platform.emptyImage) }
        guard case let files = imageFiles(name), let image = images[name] else { return nil }
        return StageState(files: files, image: image)
    }
}

extension StageState {
    /// The instructions that the base image wants to be carried out first; they are not handed on.
    fileprivate mutating func takeTriggers(
        _ file: Dockerfile, _ stage: Dockerfile.Stage
    ) -> [Result<Dockerfile.Line, DockerfileError>] {
        let triggers = execution.onBuild ?? []
        if !triggers.isEmpty { execution.onBuild = nil }
        return triggers.map { text in
            Result { () throws(DockerfileError) in try Self.trigger(text, at: stage.line.number, file.file) }
        }
    }

    private static func trigger(_ text: String, at number: Int, _ file: String) throws(DockerfileError)
        -> Dockerfile.Line
    {
        let source = try DockerfileLines(Array(text.utf8), file: file)
        let parser = InstructionParser(escape: source.escape)
        do throws(InstructionParser.Problem) {
            guard let statement = source.statements.first else { throw InstructionParser.Problem("it is empty") }
            return .init(number: number, text: text, instruction: try parser.parse(statement))
        } catch {
            throw DockerfileError(
                file: file, line: number, message: "ONBUILD \(text.prefix(100)): \(error.description)")
        }
    }
}
