import CLinux
import Glibc
import Model
import Platform

/// How the processes `clusterd relay` and `clusterd floating-guard` are started.
public struct RelayLaunch: Sendable {
    let executable: String
    let cgroup: String

    public init(executable: String, cgroup: String) { (self.executable, self.cgroup) = (executable, cgroup) }
}

/// A published port that answers on the host's IPv6 addresses.
struct RelayedPort: Codable, Sendable, Hashable {
    var transport: TransportProtocol
    var number: UInt16
    /// Whether it answers on `::1` alone.
    var isLocal = false
}

/// The daemon's side of a `RelayProcess`: starts it when there are ports, and tells it which. All calls block.
struct PortRelay {
    /// The relay connects to the published port at this address, by which the policy rules know its connections.
    static let target = IPv4Address(127, 0, 0, 6)
    private static let answerSeconds = 5

    let socket: String
    let launch: RelayLaunch?
    let host: Place
    private var told: [RelayedPort]?
    private var problem = ""

    init(socket: String, launch: RelayLaunch?, host: Place) {
        (self.socket, self.launch, self.host) = (socket, launch, host)
    }

    /// A failure is logged, and tried again at the next repair. The ports still answer on IPv4.
    mutating func serve(_ wanted: [RelayedPort], isRepair: Bool, on loop: EventLoop) {
        let ports = launch != nil && NamespaceSetting.hasIPv6 ? wanted.filter { $0.transport != .sctp } : []
        guard ports != told || isRepair && !ports.isEmpty else { return }
        told = ports
        guard !ports.isEmpty, let launch else { return stop() }
        let answer: String
        do {
            answer = try (try? tell(ports)) ?? start(launch, with: ports, on: loop)
        } catch { answer = "\(error)" }
        if !answer.isEmpty, answer != problem {
            Logger("relay").warning("published ports do not answer on IPv6", ["reason": answer])
        }
        problem = answer
    }

    /// The process closes its ports, and ends with its last connection.
    func stop() {
        _ = try? tell([])
        try? Files.unlink(socket)
    }

    private func start(_ launch: RelayLaunch, with ports: [RelayedPort], on loop: EventLoop) throws -> String {
        var command = ChildProcess.Command(launch.executable, [RelayProcess.command, socket], workingDirectory: "/")
        (command.isSessionLeader, command.networkNamespace) = (true, host.namespace?.path)
        command.cgroups = try Cgroups.system.makeAccountingGroups(launch.cgroup)
        let child = try ChildProcess.spawn(command, loop: loop)
        let deadline = loop.time.monotonic + .seconds(Self.answerSeconds)
        while true {
            do { return try tell(ports) } catch {
                if loop.time.monotonic < deadline {
                    usleep(2_000)
                    continue
                }
                try? child.signal(SIGKILL)
                throw error
            }
        }
    }

    /// Sends the whole list, and returns the process's problems with it.
    private func tell(_ ports: [RelayedPort]) throws -> String {
        let type = Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue)
        let connection = Descriptor(owning: try checked(Glibc.socket(AF_UNIX, type, 0), "socket"))
        let number = connection.rawValue
        var limit = timeval(tv_sec: Self.answerSeconds, tv_usec: 0)
        for option in [SO_SNDTIMEO, SO_RCVTIMEO] {
            setsockopt(number, SOL_SOCKET, option, &limit, socklen_t(MemoryLayout<timeval>.size))
        }
        try checked(try SocketAddress.unix(socket).withSockaddr { connect(number, $0, $1) }, "connect", socket)
        let list = try JSON.encode(ports)
        try checked(send(number, list, list.count, Int32(MSG_NOSIGNAL)), "send", socket)
        shutdown(number, Int32(SHUT_WR))
        return String(decoding: try Files.read(connection.rawValue, upTo: 1_024, socket), as: UTF8.self)
    }
}
