import Glibc
import Platform
import Synchronization

/// Reports the files that conmon writes, with one inotify instance for all containers of the node (inotify(7)).
final class FolderWatch: Sendable {
    /// Gets the name of a file, on the loop's thread.
    typealias Callback = @Sendable (String) -> Void

    private let descriptor: Descriptor
    private let watch = Mutex<EventLoop.Watch?>(nil)
    private let callbacks = Mutex<[Int32: Callback]>([:])

    init(loop: EventLoop) throws {
        descriptor = Descriptor(
            owning: try checked(inotify_init1(Int32(IN_NONBLOCK) | Int32(IN_CLOEXEC)), "inotify_init1"))
        let started = try loop.watch(descriptor.rawValue, for: .readable) { [weak self] _ in self?.drain() }
        watch.withLock { $0 = started }
    }

    deinit { watch.withLock { $0 }?.cancel() }

    /// Watches a folder until it is removed. A second call for the folder replaces the callback.
    ///
    /// - Parameter events: a mask such as `IN_CREATE`.
    func add(_ folder: String, events: Int32, onFile: @escaping Callback) throws {
        try callbacks.withLock { callbacks in
            let number = try checked(
                inotify_add_watch(descriptor.rawValue, folder, UInt32(events)), "inotify_add_watch", folder)
            callbacks[number] = onFile
        }
    }

    private func drain() {
        let head = MemoryLayout<inotify_event>.size
        while var rest = try? Files.read(descriptor.rawValue, upTo: 64 << 10)[...], !rest.isEmpty {
            while rest.count >= head {
                let event = rest.withUnsafeBytes { $0.loadUnaligned(as: inotify_event.self) }
                let name = String(
                    decoding: rest.dropFirst(head).prefix(Int(event.len)).prefix { $0 != 0 }, as: UTF8.self)
                rest = rest.dropFirst(head + Int(event.len))
                if event.mask & UInt32(IN_IGNORED) != 0 { callbacks.withLock { $0[event.wd] = nil } }
                callbacks.withLock { $0[event.wd] }?(name)
            }
        }
    }
}
