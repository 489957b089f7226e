import CLinux
import Glibc
import Platform
import Synchronization

/// This process's end of a pipe or a terminal, used without blocking. One task at a time reads or writes it.
final class PipeEnd: Sendable {
    private struct State {
        var descriptor: Int32
        var watch: EventLoop.Watch?
        /// Something has changed since the last attempt.
        var isReady = false
        var waiter: UnsafeContinuation<Void, Never>?
        /// Bytes that are still read after the other side's process has ended.
        var left = Int.max
    }

    /// Most bytes of one read: as much as a pipe holds.
    static let readLimit = 64 << 10
    /// Most bytes to read after a process has ended: others that hold the pipe or terminal may go on writing for ever.
    private static let leftoverLimit = 1 << 20

    private let state: Mutex<State>

    /// Takes over the descriptor.
    init(owning descriptor: consuming Descriptor, for interest: EventLoop.Interest, loop: EventLoop) throws {
        let number = descriptor.rawValue
        let flags = try checked(fcntl(number, F_GETFL), "fcntl")
        try checked(fcntl(number, F_SETFL, flags | O_NONBLOCK), "fcntl")
        state = Mutex(State(descriptor: descriptor.release()))
        do {
            let watch = try loop.watch(number, for: [interest, .edgeTriggered]) { [weak self] _ in self?.wake() }
            state.withLock { $0.watch = watch }
        } catch {
            close()
            throw error
        }
    }

    deinit { close() }

    /// At least one byte as soon as there are any; empty at the end.
    func read(upTo limit: Int = PipeEnd.readLimit) async throws -> [UInt8] {
        while true {
            try Task.checkCancellation()
            let bytes = state.withLock { state -> [UInt8]? in
                let limit = min(limit, state.left)
                guard state.descriptor >= 0, limit > 0 else { return [] }
                do throws(SystemError) {
                    let bytes = try Files.read(state.descriptor, upTo: limit)
                    if state.left != .max { state.left -= bytes.count }
                    return bytes
                } catch {
                    // A terminal that nobody has open says EIO.
                    return error.errno == EAGAIN && state.left == .max ? nil : []
                }
            }
            if let bytes { return bytes }
            await changed()
        }
    }

    /// Returns when all bytes are on their way; throws where nobody reads any more.
    func write(_ bytes: [UInt8]) async throws {
        var offset = 0
        while offset < bytes.count {
            try Task.checkCancellation()
            let result = state.withLock { state -> Result<Int, SystemError> in
                guard state.descriptor >= 0 else { return .failure(SystemError(errno: EPIPE, call: "write")) }
                while true {
                    let count = bytes.withUnsafeBytes { buffer in
                        Glibc.write(state.descriptor, buffer.baseAddress?.advanced(by: offset), bytes.count - offset)
                    }
                    if count >= 0 { return .success(count) }
                    if errno == EAGAIN { return .success(0) }
                    if errno != EINTR { return .failure(SystemError.last("write")) }
                }
            }
            let count = try result.get()
            offset += count
            if count == 0 { await changed() }
        }
    }

    /// Writes a few bytes, or none of them where that would wait.
    func post(_ bytes: [UInt8]) {
        state.withLock { state in
            if state.descriptor >= 0 { _ = Glibc.write(state.descriptor, bytes, bytes.count) }
        }
    }

    /// Tells the other end of a socket that no more comes.
    func endWriting() {
        state.withLock { state in
            if state.descriptor >= 0 { _ = shutdown(state.descriptor, Int32(SHUT_WR)) }
        }
    }

    /// Ends the reading once all is read that is there now.
    func finish() {
        state.withLock { $0.left = min($0.left, Self.leftoverLimit) }
        wake()
    }

    /// Sets the size of a terminal (ioctl_tty(2), TIOCSWINSZ); nothing if it is closed.
    func resize(_ size: TerminalSize) {
        var value = winsize(ws_row: size.rows, ws_col: size.columns, ws_xpixel: 0, ws_ypixel: 0)
        state.withLock { state in
            if state.descriptor >= 0 { _ = cl_ioctl_pointer(state.descriptor, UInt(TIOCSWINSZ), &value) }
        }
    }

    func close() {
        let (descriptor, watch) = state.withLock { state in
            defer { (state.descriptor, state.watch) = (-1, nil) }
            return (state.descriptor, state.watch)
        }
        watch?.cancel()
        if descriptor >= 0 { _ = Glibc.close(descriptor) }
        wake()
    }

    private func changed() async {
        await withTaskCancellationHandler {
            await withUnsafeContinuation { continuation in
                let isReady = state.withLock { state in
                    defer { state.isReady = false }
                    if !state.isReady { state.waiter = continuation }
                    return state.isReady
                }
                if isReady { continuation.resume() }
            }
        } onCancel: {
            wake()
        }
    }

    private func wake() {
        let waiter = state.withLock { state in
            defer { state.waiter = nil }
            if state.waiter == nil { state.isReady = true }
            return state.waiter
        }
        waiter?.resume()
    }
}
