import DockerAPI
import Dockerfile
import Engine
import Images
import Platform

/// The effect of each instruction on a stage.
extension BuildPlanner {
    mutating func add(_ line: Dockerfile.Line, to state: inout StageState, stage: Int) throws(Problem) {
        graph.instructions.append(.init(text: line.text, line: line.number))
        state.instructions.append(graph.instructions.count - 1)
        let (values, escape) = (state, file.escape)
        let expand = { (text: String) throws(Problem) in try Self.expand(text, escape) { values.value($0) } }
        var text = line.text
        switch line.instruction {
        case .from: return
        case .arguments(let arguments): try declare(arguments, in: &state)
        case .environment(let settings):
            for setting in settings { state.setVariable(try expand(setting.name), try expand(setting.value)) }
        case .labels(let settings):
            var labels = state.execution.labels ?? [:]
            for setting in settings { labels[try expand(setting.name)] = try expand(setting.value) }
            state.execution.labels = labels
        case .maintainer(let name): state.image.author = name
        case .run(let run):
            text = try add(run, to: &state, expand)
            return addHistory(text, step: graph.steps.count - 1, to: &state)
        case .copy(let copy):
            try add(copy, to: &state, expand)
            return addHistory(text, step: graph.steps.count - 1, to: &state)
        case .command(let command):
            state.execution.command = command.words.isEmpty ? nil : command.arguments(shell: state.shell)
            state.hasOwnCommand = true
        case .entrypoint(let command):
            state.execution.entrypoint = command.words.isEmpty ? nil : command.arguments(shell: state.shell)
            // The command of the base image was meant for its own entrypoint.
            if !state.hasOwnCommand { state.execution.command = nil }
        case .user(let user): state.execution.user = try expand(user)
        case .workingDirectory(let path):
            let directory = try state.absolute(expand(path))
            state.execution.workingDirectory =
                directory.utf8.count > 1 && directory.hasSuffix("/")
                ? String(directory.dropLast()) : directory
            guard state.workingDirectory != "/" else { break }
            add(.makeDirectory(state.workingDirectory, owner: state.user), to: &state)
            return addHistory(text, step: graph.steps.count - 1, to: &state)
        default: try configure(line.instruction, &state, expand)
        }
        addHistory(text, step: nil, to: &state)
    }

    private func configure(
        _ instruction: DockerfileInstruction, _ state: inout StageState,
        _ expand: (String) throws(Problem) -> String
    ) throws(Problem) {
        switch instruction {
        case .stopSignal(let text):
            let signal = try expand(text)
            guard (try? SignalName.number(signal)) != nil else { throw Problem("Invalid signal: \(signal.prefix(40))") }
            state.execution.stopSignal = signal
        case .exposedPorts(let words):
            var ports = state.execution.exposedPorts ?? [:]
            for word in words {
                for port in try expand(word).split(byte: " ") {
                    for name in try Self.ports(String(port)) { ports[name] = .init() }
                }
            }
            state.execution.exposedPorts = ports
        case .volumes(let paths):
            var volumes = state.execution.volumes ?? [:]
            for path in paths { volumes[try expand(path)] = .init() }
            state.execution.volumes = volumes
        case .shell(let words): state.execution.shell = words
        case .healthCheck(let check):
            if let problem = check.problem { throw Problem(problem) }
            state.execution.healthCheck = check
        case .onBuild(let text): state.execution.onBuild = (state.execution.onBuild ?? []) + [text]
        default: break
        }
    }

    /// Each default may use the arguments before it on the line. An `ARG` without any value leaves the variable as it is.
    private mutating func declare(
        _ arguments: [DockerfileInstruction.BuildArgument], in state: inout StageState
    ) throws(Problem) {
        for argument in arguments {
            let known = state
            if let value = try value(of: argument, { known.value($0) }) { state.setArgument(argument.name, value) }
        }
    }

    /// `80`, `53/udp`, `8000-8002`.
    static func ports(_ text: String) throws(Problem) -> [String] {
        let parts = text.split(byte: "/", omittingEmptySubsequences: false)
        let kind = parts.count == 2 ? parts[1].lowercased() : "tcp"
        let range = parts[0].split(byte: "-", omittingEmptySubsequences: false).map { UInt16($0) }
        guard parts.count <= 2, ["tcp", "udp", "sctp"].contains(kind), range.count <= 2, let first = range.first ?? nil,
            let last = range.last ?? nil, first <= last
        else { throw Problem("invalid port: \(text.prefix(40))") }
        return (first...last).map { "\($0)/\(kind)" }
    }

    // MARK: History and steps

    func addHistory(_ text: String, step: Int?, to state: inout StageState) {
        state.image.history =
            (state.image.history ?? []) + [.init(createdBy: text, emptyLayer: step == nil ? true : nil)]
        state.historySteps.append(step)
    }

    private mutating func add(_ action: BuildGraph.Action, to state: inout StageState) {
        graph.steps.append(.init(instruction: graph.instructions.count - 1, base: state.files, action: action))
        graph.instructions[graph.instructions.count - 1].step = graph.steps.count - 1
        state.files = .step(graph.steps.count - 1)
    }

    // MARK: RUN

    /// Answers what the history says of it.
    private mutating func add(
        _ run: RunInstruction, to state: inout StageState, _ expand: (String) throws(Problem) -> String
    ) throws(Problem) -> String {
        let arguments = state.arguments
        var action = RunAction(
            arguments: run.command.arguments(shell: state.shell), environment: state.environment,
            workingDirectory: state.workingDirectory, user: state.user)
        // Some programs read only one of the two spellings.
        action.unnoticedEnvironment = Self.proxies.sorted().compactMap { name in
            let given = [name, name.uppercased(), name.lowercased()].compactMap { options.arguments[$0] }
            return given.first.map { "\(name)=\($0)" }
        }
        action.volumes = (state.execution.volumes ?? [:]).keys.sorted()
        if let network = run.network, network != "default" {
            guard network != "host" || options.allowsHostNetwork else {
                throw Problem(
                    "network.host is not allowed. Build with --network host, or with docker's --allow network.host")
            }
            action.network = network
        }
        if !run.documents.isEmpty { try readDocuments(of: run, into: &action, shell: state.shell) }
        var agents = 0
        for text in run.mounts {
            let mount = try plan(try RunMount(text, expand), in: state, agents: agents)
            action.mounts.append(mount)
            guard case .agent = mount.kind else { continue }
            if agents == 0 { action.unnoticedEnvironment.append("SSH_AUTH_SOCK=\(mount.target)") }
            agents += 1
        }
        let text = (arguments.isEmpty ? [] : ["|\(arguments.count)"] + arguments) + action.arguments
        add(.run(action), to: &state)
        return "RUN " + text.joined(separator: " ")
    }

    /// A single document is the script; others are read by the shell with the command.
    private func readDocuments(
        of run: RunInstruction, into action: inout RunAction, shell: [String]
    ) throws(Problem) {
        guard run.command.isForShell, let command = run.command.words.first, let first = run.documents.first else {
            throw Problem("a here-document needs a command for the shell")
        }
        guard HereDocumentMark(command, escape: file.escape) != nil else {
            action.arguments = shell + [command + run.documents.map { "\n\($0.content)\($0.name)" }.joined() + "\n"]
            return
        }
        guard first.content.hasPrefix("#!") else {
            action.arguments = shell + [first.content]
            return
        }
        let path = "/dev/pipes/\(first.name.split(byte: "/").last ?? "script")"
        action.arguments = [path]
        action.mounts.append(.init(kind: .script(first.content), target: path))
    }

    // MARK: COPY and ADD

    private mutating func add(
        _ copy: CopyInstruction, to state: inout StageState, _ expand: (String) throws(Problem) -> String
    ) throws(Problem) {
        let files = try self.files(from: copy.from)
        var action = CopyAction(sources: [], target: state.absolute(try expand(copy.target)))
        var checksum: String?
        if let text = copy.checksum { checksum = try expand(text) }
        if let checksum, ContentDigest(checksum) == nil {
            throw Problem("--checksum must be sha256: and 64 hexadecimal digits, not '\(checksum.prefix(80))'")
        }
        for word in copy.sources {
            let source = try expand(word)
            if checksum != nil, copy.sources.count > 1 || !CopySourceKind.isURL(source) {
                throw Problem("--checksum is only valid with a single source, which must be the URL of a file")
            }
            if copy.adds, CopySourceKind.isRepository(source) {
                action.sources.append(.repository(source, keepsGitFolder: copy.keepsGitFolder))
            } else if CopySourceKind.isURL(source) {
                guard copy.adds else { throw Problem("the source of COPY cannot be a URL: use ADD") }
                action.sources.append(.download(source, checksum: checksum))
            } else {
                action.sources.append(.paths(files, source))
            }
        }
        let values = state
        for document in copy.documents {
            var content = document.content
            if document.isExpanded {
                let expansion = WordExpansion(escape: UInt8(ascii: "\\"), isDocument: true) { values.value($0) }
                do { content = try expansion.expand(content) } catch { throw Problem(error.description) }
            }
            action.sources.append(.content(name: document.name, content))
        }
        // An empty value, as from an unset variable, changes nothing.
        let (owner, mode) = (try expand(copy.owner ?? ""), try expand(copy.mode ?? ""))
        if !owner.isEmpty { action.owner = owner }
        if !mode.isEmpty {
            guard let change = ModeChange(mode) else {
                throw Problem(
                    "invalid --chmod=\(mode.prefix(40)): use an octal number such as 755, or a form such as u+x")
            }
            action.mode = change
        }
        action.isLinked = copy.isLinked
        action.keepsParents = copy.keepsParents
        action.unpacks = copy.adds
        for pattern in copy.excluded { action.excluded.append(try expand(pattern)) }
        add(.copy(action), to: &state)
    }
}

/// The kind of a source of `ADD`.
enum CopySourceKind {
    static func isURL(_ text: String) -> Bool { text.hasPrefix("http://") || text.hasPrefix("https://") }

    /// `https://host/a.git#branch`, `git@host:a`, `git://host/a`.
    static func isRepository(_ text: String) -> Bool {
        if text.hasPrefix("git://") || text.hasPrefix("git@") || text.hasPrefix("ssh://") { return true }
        let path = text.prefix { $0 != "#" && $0 != "?" }
        return isURL(text) && path.hasSuffix(".git")
    }
}
