import DNS
import Glibc
import Platform

// serve-names ADDRESS COUNT [THREADS]: the DNS server with so many services, each with one instance, until it is killed.
// name1.service.consul is 10.0.0.1, and so on.

/// Services `name1` to `nameN`.
struct NumberedServices: ServiceDirectory {
    var count: Int
    var revision: UInt64 { 1 }

    func instances(of service: String, tag: String?) -> [DirectoryEntry]? {
        // By hand: whoever looks a name up in memory does not parse it.
        let number = service.utf8.dropFirst("name".utf8.count).reduce(0) { $0 &* 10 &+ Int($1) &- 0x30 }
        guard tag == nil, (1...count) ~= number else { return nil }
        let address = IPv4Address(10, 0, 0, 0).advanced(by: number).description
        return [DirectoryEntry(node: "node\(number)", nodeAddress: address, port: 80)]
    }

    func node(named name: String) -> DirectoryEntry? { nil }
    func names(of address: HostAddress) -> [String] { [] }
}

let arguments = CommandLine.arguments
guard arguments.count >= 3, let address = SocketAddress.parse(arguments[1]), let count = Int(arguments[2]), count > 0
else {
    print("usage: serve-names ADDRESS:PORT COUNT [THREADS]")
    exit(2)
}
var settings = DNSServerSettings()
settings.address = address
settings.upstreams = .none
settings.threads = arguments.count > 3 ? Int(arguments[3]) : nil
let loop = try EventLoop(name: "dns")
let server = try NameServer(settings, directory: NumberedServices(count: count), loop: loop)
try await server.start()
while true { try await Task.sleep(for: .seconds(3_600)) }
