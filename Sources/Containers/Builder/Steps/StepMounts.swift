import Engine
import Glibc
import Images
import Platform
import Synchronization

/// Sources of `RUN --mount` on the host, for a step's container.
final class StepMounts: Sendable {
    private struct State {
        var all: [ContainerMount] = []
        var folders: [String] = []
        var roots: [TemporaryRoot] = []
        var listeners: [SocketListener] = []
    }

    private let folder: StepFolder
    private let cache: BuildCache
    private let state = Mutex(State())

    private let agents: (any BuildAgents)?
    private let loop: EventLoop
    /// The users of the step's container.
    private let users: UserRange?

    init(folder: StepFolder, cache: BuildCache, agents: (any BuildAgents)?, users: UserRange?, loop: EventLoop) {
        self.folder = folder
        self.cache = cache
        self.agents = agents
        self.loop = loop
        self.users = users
    }

    var all: [ContainerMount] { state.withLock { $0.all } }

    /// Gets a mount ready. On a thread that ends afterwards.
    ///
    /// - Parameter lower: the layers of a stage or an image.
    func add(_ mount: RunAction.Mount, lower: LayerDirectories?, context: String) throws {
        switch mount.kind {
        case .secret: return
        case .temporary(let bytes):
            var tmpfs = ContainerMount(
                type: "tmpfs", target: mount.target, isReadOnly: mount.isReadOnly, sizeBytes: bytes)
            // Installers and compilers run programs from their temporary directory.
            tmpfs.tmpfsOptions = ["exec"]
            put(tmpfs)
        case .script(let text):
            let path = "\(folder.path)/script"
            try Files.write(path, Array(text.utf8), mode: 0o755)
            try checked(chmod(path, 0o755), "chmod", path)
            put(ContainerMount(type: "bind", source: path, target: mount.target, isReadOnly: true))
        case .agent(let id, _, let mode, let user, let group):
            let path = "\(folder.path)/agent-\(state.withLock { $0.listeners.count })"
            let listener = try SocketListener(on: .unix(path), loop: loop, mode: mode) { [agents] program in
                // An accept callback begins it. It ends with the program's connection.
                Task {
                    await agents?.serve(program, by: id)
                    program.close()
                }
            }
            state.withLock { $0.listeners.append(listener) }
            try checked(chown(path, user, group), "chown", path)
            put(ContainerMount(type: "bind", source: path, target: mount.target))
        case .cache(let name, _, let mode, let user, let group):
            // First: the cache counts the use before it can fail.
            state.withLock { $0.folders.append(name) }
            let path = try cache.folder(name, mode: mode, user: user, group: group)
            put(ContainerMount(type: "bind", source: path, target: mount.target, isReadOnly: mount.isReadOnly))
        case .bind(let path):
            var top = context
            if mount.files != .context || !mount.isReadOnly {
                // What is written there is thrown away.
                let place = "\(folder.path)/mount-\(state.withLock { $0.all.count })"
                let root = TemporaryRoot(mount.files == .context ? LayerDirectories(folder: context) : lower, in: place)
                try root.mount(for: users)
                state.withLock { $0.roots.append(root) }
                top = root.path
            }
            guard let source = try FileTree(top).hostPath(FileTree.names(path.utf8)[...]) else {
                throw EngineError(.notFound, "the source \(path.prefix(200)) of --mount does not exist")
            }
            put(ContainerMount(type: "bind", source: source, target: mount.target, isReadOnly: mount.isReadOnly))
        }
    }

    private func put(_ mount: ContainerMount) { state.withLock { $0.all.append(mount) } }

    /// Takes all back.
    func release() {
        let state = state.withLock { state in
            defer { state = State() }
            return state
        }
        for listener in state.listeners { listener.close() }
        for name in state.folders { cache.release(name) }
        for root in state.roots { try? root.unmount() }
    }
}
