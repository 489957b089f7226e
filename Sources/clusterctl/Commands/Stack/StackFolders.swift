import Compose
import Model
import Platform

/// Folders of this machine that a stack's containers mount. Those that are missing are created, as 'docker compose up' has it.
enum StackFolders {
    static func create(for stack: Stack, _ session: Session) {
        // Elsewhere they are nobody's concern here.
        guard !session.endpoint.isRemote else { return }
        let mounts = stack.services.flatMap { $0.spec.taskTemplate.containerSpec?.mounts ?? [] }
        // Where the file says whether to create it, the nodes do.
        let sources = mounts.filter { $0.type == .bind && $0.bindOptions?.createMountpoint == nil }.compactMap(\.source)
        for path in Set(sources).sorted() where !Files.exists(path) {
            do {
                try Files.createDirectories(path)
                session.console.line("folder \(path) created")
            } catch {
                session.console.warn("Warning: the folder \(path) is missing and cannot be created: \(error.reason)")
            }
        }
    }
}
