import CLinux
import Glibc
import Platform

/// Receives the UDP packets of probes, whichever socket has their port.
///
/// The kernel's VXLAN socket cannot be shared. A raw socket gets a copy of each packet that has passed the host's firewall (raw(7)).
final class ProbeReceiver: Sendable {
    /// Packets wait in the kernel until they are collected. This is room for those of `Probe.peerLimit` nodes.
    private static let bufferSize: Int32 = 32 << 20
    private static let keptBytes: UInt32 = 96

    private let socket: Descriptor

    init() throws(SystemError) {
        let type = Int32(SOCK_RAW.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue)
        let socket = Descriptor(owning: try checked(Glibc.socket(AF_INET, type, Int32(IPPROTO_UDP)), "socket"))
        let step = { (code: Int32, value: UInt32, skippedIfFalse: UInt8) in
            sock_filter(code: UInt16(code), jt: 0, jf: skippedIfFalse, k: value)
        }
        // Keeps the beginning of packets that have the mark behind their UDP header, and none of the host's other traffic.
        var filter = [
            step(BPF_LDX | BPF_B | BPF_MSH, 0, 0), step(BPF_LD | BPF_W | BPF_IND, 8, 0),
            step(BPF_JMP | BPF_JEQ, ProbePacket.mark, 1), step(BPF_RET, Self.keptBytes, 0), step(BPF_RET, 0, 0),
        ]
        let number = socket.rawValue
        let result = filter.withUnsafeMutableBufferPointer { steps in
            var program = sock_fprog(len: UInt16(steps.count), filter: steps.baseAddress)
            return setsockopt(number, SOL_SOCKET, SO_ATTACH_FILTER, &program, socklen_t(MemoryLayout<sock_fprog>.size))
        }
        try checked(result, "setsockopt", "SO_ATTACH_FILTER")
        try SocketOption.set(number, SOL_SOCKET, SO_RCVBUFFORCE, Self.bufferSize)
        self.socket = socket
    }

    /// The beginning of the next packet that has arrived; nil if there is none.
    func next() -> [UInt8]? { try? Files.read(socket.rawValue, upTo: Int(Self.keptBytes)) }
}

/// A UDP socket that sends to one address.
struct ConnectedDatagrams: ~Copyable {
    private let socket: Descriptor

    init(to address: SocketAddress) throws(SystemError) {
        let type = Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue)
        let socket = Descriptor(owning: try checked(Glibc.socket(address.family, type, 0), "socket"))
        let number = socket.rawValue
        try checked(try address.withSockaddr { connect(number, $0, $1) }, "connect", "\(address)")
        self.socket = socket
    }

    /// Lets routers divide the packets, as they may with those of VXLAN, and returns the MTU of the route.
    func allowFragments() throws(SystemError) -> Int {
        try SocketOption.set(socket.rawValue, Int32(IPPROTO_IP), IP_MTU_DISCOVER, IP_PMTUDISC_DONT)
        return Int(try SocketOption.get(socket.rawValue, Int32(IPPROTO_IP), IP_MTU))
    }

    /// Sends a packet. A packet that cannot be sent counts as lost.
    func send(_ payload: [UInt8]) {
        // The first call may only report that an earlier packet met a closed port.
        for _ in 0..<2 where Glibc.send(socket.rawValue, payload, payload.count, Int32(MSG_DONTWAIT)) >= 0 { return }
    }

    /// Blocks until an answer arrives; false if none does in time.
    func isAnswered(withinMilliseconds limit: Int32) -> Bool {
        var entry = pollfd(fd: socket.rawValue, events: Int16(POLLIN), revents: 0)
        return poll(&entry, 1, limit) == 1 && entry.revents & Int16(POLLIN) != 0
    }
}
