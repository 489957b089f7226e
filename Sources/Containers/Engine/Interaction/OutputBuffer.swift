import Synchronization

/// Output between a container's monitor and one client. A slow client holds the program up only when so much is waiting for it, and no
/// more once the program has ended.
final class OutputBuffer: Sendable {
    static let limit = 1 << 20

    private struct State {
        var bytes: [UInt8] = []
        var isOver = false
        /// Takes all that comes.
        var isUnlimited = false
        /// Throws away what comes.
        var isDiscarding = false
        var putter: UnsafeContinuation<Void, Never>?
        var taker: UnsafeContinuation<Void, Never>?
    }

    private let state = Mutex(State())

    /// Returns when there is room for more.
    func put(_ bytes: [UInt8]) async {
        let taker = state.withLock { state in
            if !state.isDiscarding { state.bytes += bytes }
            return state.taker.take()
        }
        taker?.resume()
        await withUnsafeContinuation { continuation in
            let hasRoom = state.withLock { state in
                let hasRoom = state.isUnlimited || state.isDiscarding || state.bytes.count <= Self.limit
                if !hasRoom { state.putter = continuation }
                return hasRoom
            }
            if hasRoom { continuation.resume() }
        }
    }

    /// All that is there, as soon as there is something; nil at the end.
    func take() async -> [UInt8]? {
        while true {
            let (bytes, isOver, putter) = state.withLock { state in
                let bytes = state.bytes
                state.bytes = []
                return (bytes, state.isOver, state.putter.take())
            }
            putter?.resume()
            if !bytes.isEmpty { return bytes }
            if isOver { return nil }
            await changed()
        }
    }

    private func changed() async {
        await withUnsafeContinuation { continuation in
            let isReady = state.withLock { state in
                let isReady = !state.bytes.isEmpty || state.isOver
                if !isReady { state.taker = continuation }
                return isReady
            }
            if isReady { continuation.resume() }
        }
    }

    /// Notes the end of the output.
    func end() { change { $0.isOver = true } }

    /// The program has ended: the little that it left behind is taken at once.
    func lift() { change { $0.isUnlimited = true } }

    /// The client has left.
    func discard() {
        change { state in
            (state.isDiscarding, state.isOver, state.bytes) = (true, true, [])
        }
    }

    private func change(_ body: (inout State) -> Void) {
        let (putter, taker) = state.withLock { state in
            body(&state)
            return (state.putter.take(), state.taker.take())
        }
        putter?.resume()
        taker?.resume()
    }
}
