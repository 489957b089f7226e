import Platform
import Synchronization

/// Remote contexts that a client has inspected before its build. The next build of the same URL reuses the files.
final class RemoteFolders: Sendable {
    private struct Entry {
        var address: String
        var folder: BuildContext
    }

    /// How long they wait for the build.
    private static let patience = Duration.seconds(60)

    private let loop: EventLoop
    private let entries = Mutex<[String: Entry]>([:])

    init(loop: EventLoop) { self.loop = loop }

    /// Answers the name that the client asks by.
    func add(_ folder: BuildContext, from address: String) -> String {
        let name = Identifier.random()
        entries.withLock { $0[name] = Entry(address: address, folder: folder) }
        loop.schedule(after: Self.patience) { [weak self] in self?.remove(name) }
        return name
    }

    subscript(name: String) -> BuildContext? { entries.withLock { $0[name]?.folder } }

    /// The files of an address, for one build alone.
    func take(_ address: String) -> BuildContext? {
        entries.withLock { entries in
            entries.first { $0.value.address == address }.flatMap { entries.removeValue(forKey: $0.key)?.folder }
        }
    }

    private func remove(_ name: String) {
        // Its files are removed with it, which takes time.
        guard let entry = entries.withLock({ $0.removeValue(forKey: name) }) else { return }
        startThread(named: "build-clean") { withExtendedLifetime(entry) {} }
    }
}
