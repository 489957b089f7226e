import Platform

/// A port of the daemon on the loopback address of HAProxy's namespace, which only HAProxy reaches.
struct LocalPort: Sendable {
    let number: UInt16
    let loop: EventLoop
    let sandbox: @Sendable () async throws -> String
    let onVisit: @Sendable (any ByteStream) async -> Void
    private(set) var listener: SocketListener?

    mutating func set(isOpen: Bool) async throws {
        guard isOpen else { return close() }
        guard listener == nil else { return }
        listener = try await NetworkNamespace.open(try await sandbox()).perform { [number, loop, onVisit] in
            try SocketListener(on: .ipv4(.loopback, number), loop: loop) { stream in
                // Ends with the connection.
                Task {
                    await onVisit(stream)
                    stream.close()
                }
            }
        }
    }

    mutating func close() { listener.take()?.close() }
}
