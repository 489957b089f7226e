internal import CLinux
internal import Glibc

extension ChildProcess {
    /// Starts a process whose standard input and output are the other end of the returned stream.
    public static func spawnConnected(_ command: Command, loop: EventLoop) throws -> (
        child: ChildProcess, stream: SocketStream
    ) {
        var ends: [Int32] = [-1, -1]
        try checked(
            socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue) | Int32(SOCK_CLOEXEC.rawValue), 0, &ends), "socketpair")
        defer { _ = close(ends[1]) }
        let stream = try SocketStream(adopting: Descriptor(owning: ends[0]), loop: loop)
        var command = command
        (command.descriptors[0], command.descriptors[1]) = (ends[1], ends[1])
        return (try spawn(command, loop: loop), stream)
    }
}
