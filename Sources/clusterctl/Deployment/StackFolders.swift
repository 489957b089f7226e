import APIClient
import Compose
import Model
import Platform

/// Folders of this machine that a stack's containers mount. Those that are missing are created, as 'docker compose up' does.
enum StackFolders {
    static func create(for stack: Stack, _ session: Session) async {
        guard !session.endpoint.isRemote else { return }
        let mounts = stack.services.flatMap { $0.spec.taskTemplate.containerSpec?.mounts ?? [] }
        // Where the file says whether to create it, the nodes do.
        let sources = mounts.filter { $0.type == .bind && $0.bindOptions?.createMountpoint == nil }.compactMap(\.source)
        let absent = Set(sources).sorted().filter { !Files.exists($0) }
        guard !absent.isEmpty else { return }
        // A task has its data in these on another node, or has lost it. An empty folder would hide that loss.
        let volumes = (try? await session.engine.fetch([VolumeSummary].self, ["cluster", "volumes"])) ?? []
        let bound = volumes.filter { !$0.slots.isEmpty }.map(\.name)
        for path in absent where FolderPath.root(of: FolderPath.normalized(path), among: bound) == nil {
            do {
                try Files.createDirectories(path)
                session.console.line("directory \(path) created")
            } catch {
                session.console.warn("Warning: the directory \(path) is missing and cannot be created: \(error.reason)")
            }
        }
    }
}
