import DockerAPI
import Platform
import Synchronization

/// A client's end of a program's output. Output after the client has left is thrown away: the program goes on.
final class ClientOutput: Sendable {
    private let client: any ByteStream
    private let isFramed: Bool
    private let state = Mutex<(isCut: Bool, onCut: (@Sendable () -> Void)?)>((false, nil))

    /// - Parameter isFramed: tells the two streams apart (`RawStreamFrame`); a terminal has only one.
    init(_ client: any ByteStream, isFramed: Bool) {
        self.client = client
        self.isFramed = isFramed
    }

    func frame(_ stream: LogStream, _ bytes: some Collection<UInt8>, into frames: inout [UInt8]) {
        if isFramed { RawStreamFrame.appendHeader(stream, length: bytes.count, to: &frames) }
        frames.append(contentsOf: bytes)
    }

    func write(_ stream: LogStream, _ bytes: [UInt8]) async {
        guard isFramed else { return await write(bytes) }
        await write(RawStreamFrame.encode(stream, bytes))
    }

    /// Writes what is framed already.
    func write(_ bytes: [UInt8]) async {
        guard !state.withLock({ $0.isCut }) else { return }
        do { try await client.write(bytes) } catch { cut() }
    }

    /// Ends it; called when the client leaves.
    func cut() {
        let action = state.withLock { state in
            state.isCut = true
            return state.onCut.take()
        }
        action?()
    }

    /// Calls `action` when the client leaves, at once if it has.
    func whenCut(_ action: @escaping @Sendable () -> Void) {
        let isCut = state.withLock { state in
            if !state.isCut { state.onCut = action }
            return state.isCut
        }
        if isCut { action() }
    }
}

/// A program's standard input, as a client reaches it.
struct ClientInput: Sendable {
    /// Nil if the program takes none: what the client sends is thrown away.
    var program: PipeEnd?
    /// Most bytes that are written at once.
    var chunk = PipeEnd.readLimit
    /// For a terminal.
    var keys: DetachKeys?
    /// Called when the client sends no more.
    var end: @Sendable () -> Void = {}
}

/// Connects a client's raw stream with a program.
struct ClientConnection: Sendable {
    let client: any ByteStream
    let output: ClientOutput
    let loop: EventLoop

    init(_ client: any ByteStream, isFramed: Bool, loop: EventLoop) {
        self.client = client
        self.loop = loop
        output = ClientOutput(client, isFramed: isFramed)
    }

    /// Returns when `write` has, when the client has detached (true), or when the task is cancelled.
    ///
    /// - Parameter write: copies the program's output to its end, also when the client leaves before.
    func serve(_ input: ClientInput, _ write: @escaping @Sendable (ClientOutput) async -> Void) async -> Bool {
        let end = Promise<Bool>()
        let output = output
        // Unstructured, because it outlasts the client; it ends with the program.
        Task {
            await write(output)
            end.resolve(false)
        }
        // Awaited below.
        let forwarding = Task { if await forward(input) { end.resolve(true) } }
        let isDetached = await withTaskCancellationHandler {
            await end.value
        } onCancel: {
            end.resolve(false)
        }
        output.cut()
        forwarding.cancel()
        await forwarding.value
        return isDetached
    }

    /// Copies the client's input; true when it wants to detach.
    private func forward(_ input: ClientInput) async -> Bool {
        var program = input.program
        let scanner = input.keys.flatMap { keys in program.map { DetachScanner(keys, to: $0, loop: loop) } }
        while let bytes = try? await client.read(upTo: input.chunk), !bytes.isEmpty {
            do {
                if let scanner {
                    if try await scanner.write(bytes) { return true }
                } else {
                    try await program?.write(bytes)
                }
            } catch {
                // Input that nobody reads is no error.
                program = nil
            }
        }
        if !Task.isCancelled { input.end() }
        return false
    }
}
