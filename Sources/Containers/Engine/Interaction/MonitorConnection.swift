import CLinux
import DockerAPI
import Glibc
import Platform

/// A connection to the monitor of a running container: its output as it comes, and a way to its input.
///
/// Source: conmon 2.1, conn_sock.c and ctr_stdio.c. Packets; the first byte of one with output is 2 for stdout and 3 for stderr. conmon
/// waits for each of its readers, and takes the end of any connection for the end of the input, unless told to leave that open.
final class MonitorConnection: Sendable {
    /// conmon reads no longer packets of input.
    static let inputLimit = 8 << 10
    /// Its packets of output have 8 KiB and a byte; later versions may have more.
    private static let outputLimit = 40 << 10

    let input: PipeEnd
    private let output: PipeEnd
    /// The container's first process.
    private let process: ProcessIdentity?
    private let loop: EventLoop

    /// Connects to the socket in the container's bundle.
    init(bundle: String, process: ProcessIdentity?, loop: EventLoop) throws {
        let type = Int32(SOCK_SEQPACKET.rawValue) | Int32(SOCK_CLOEXEC.rawValue) | Int32(SOCK_NONBLOCK.rawValue)
        let socket = Descriptor(owning: try checked(Glibc.socket(AF_UNIX, type, 0), "socket"))
        // A socket's path has 107 bytes, the bundle's alone may have more.
        let folder = try Files.open(bundle, CL_O_PATH | O_DIRECTORY)
        let number = socket.rawValue
        let address = SocketAddress.unix("/proc/self/fd/\(folder.rawValue)/attach")
        try checked(try address.withSockaddr { connect(number, $0, $1) }, "connect", bundle + "/attach")
        let copy = Descriptor(owning: try checked(fcntl(number, F_DUPFD_CLOEXEC, 3), "fcntl"))
        output = try PipeEnd(owning: socket, for: .readable, loop: loop)
        input = try PipeEnd(owning: copy, for: .writable, loop: loop)
        self.process = process
        self.loop = loop
    }

    /// Empty at the end. Linux looks at the queue of such a socket before it looks for the end (`__unix_dgram_recvmsg`), so it can
    /// report the end although the last packets have arrived in between. A second read finds these.
    private func nextPacket() async throws -> [UInt8] {
        let packet = try await output.read(upTo: Self.outputLimit)
        return packet.isEmpty ? try await output.read(upTo: Self.outputLimit) : packet
    }

    /// Copies the container's output until it ends or the client leaves.
    ///
    /// - Parameters:
    ///   - keepsOpen: stays connected when the client leaves, because the container's input would end with the connection.
    ///   - first: is done before the output is written, which is kept meanwhile.
    func copy(
        _ streams: ExecSpecification.Streams, to client: ClientOutput, keepsOpen: Bool,
        first: @Sendable () async -> Void = {}
    ) async {
        let buffer = OutputBuffer()
        let watch = process.flatMap { try? ProcessWatch($0, loop: loop) { buffer.lift() } }
        if watch == nil { buffer.lift() }
        // Awaited below.
        let reader = Task {
            while let packet = try? await nextPacket(), let stream = packet.first {
                let isError = stream == 3
                guard streams.contains(isError ? .errors : .output) else { continue }
                var frame: [UInt8] = []
                client.frame(isError ? .stderr : .stdout, packet.dropFirst(), into: &frame)
                await buffer.put(frame)
            }
            buffer.end()
        }
        client.whenCut {
            buffer.discard()
            if !keepsOpen { reader.cancel() }
        }
        await first()
        while let bytes = await buffer.take() { await client.write(bytes) }
        await reader.value
        watch?.cancel()
    }
}
