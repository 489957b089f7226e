import CLinux
import Glibc
import Platform

/// A check by a UDP datagram: it is passing where anything comes back. The datagram is empty unless the check has a body.
enum UDPProbe {
    static func run(_ check: CheckDefinition, _ client: ProbeClient, timeout: Duration) async throws -> CheckResult {
        guard let place = HostAndPort(check.udp) else {
            return CheckResult(status: .critical, output: "'\(check.udp)' is not HOST:PORT")
        }
        let message = Array(check.body.utf8)
        if let target = try await client.target(place.host, of: check) {
            let own = HostAndPort(host: target.address, port: place.port)
            try await target.namespace.perform { try ask(own, message, timeout) }
        } else {
            try await runOnThread(named: "udp-check") { try ask(place, message, timeout) }
        }
        return CheckResult(status: .passing, output: "UDP connect \(check.udp): Success")
    }

    /// Blocks until something comes back; throws where nothing does.
    private static func ask(_ place: HostAndPort, _ message: [UInt8], _ timeout: Duration) throws {
        var hints = addrinfo()
        hints.ai_socktype = Int32(SOCK_DGRAM.rawValue)
        var found: UnsafeMutablePointer<addrinfo>?
        let status = getaddrinfo(place.host, "\(place.port)", &hints, &found)
        guard status == 0, let address = found?.pointee else {
            throw ProbeError(description: "lookup \(place.host): \(String(cString: gai_strerror(status)))")
        }
        defer { freeaddrinfo(found) }
        let type = address.ai_socktype | Int32(SOCK_CLOEXEC.rawValue)
        let number = try checked(socket(address.ai_family, type, address.ai_protocol), "socket")
        let descriptor = Descriptor(owning: number)
        // None would mean no limit.
        let (seconds, attoseconds) = max(timeout, .milliseconds(1)).components
        var limit = timeval(tv_sec: Int(seconds), tv_usec: Int(attoseconds / 1_000_000_000_000))
        try checked(
            setsockopt(descriptor.rawValue, SOL_SOCKET, SO_RCVTIMEO, &limit, socklen_t(MemoryLayout<timeval>.size)),
            "setsockopt")
        try checked(connect(descriptor.rawValue, address.ai_addr, address.ai_addrlen), "connect", place.text)
        try checked(send(descriptor.rawValue, message, message.count, 0), "send", place.text)
        var answer: UInt8 = 0
        let count = recv(descriptor.rawValue, &answer, 1, 0)
        if count == -1 && errno == EAGAIN {
            throw ProbeError(description: "read udp \(place.text): no response within \(ConsulDuration(timeout).text)")
        }
        try checked(count, "read", place.text)
    }
}

/// Why a check got no answer.
struct ProbeError: Error, CustomStringConvertible {
    let description: String
}
