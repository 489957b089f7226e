import APIClient
import HTTP
import Platform

/// Lists the published ports of a container.
enum ContainerPort: Command {
    static let syntax = Syntax(
        path: ["container", "port"], summary: "List the published ports of a container",
        positionals: [
            .init("CONTAINER", "Container name or ID, or a task such as web.1"),
            .init("PORT", "Port in the container, such as 80 or 53/udp", .optional),
        ])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let name = arguments.positionals[0]
        let details = try await session.engine.fetch(JSONValue.self, ["containers", name, "json"])
        guard case .object(let ports)? = details["NetworkSettings"]?["Ports"] else { return }
        let wanted = arguments.positionals.dropFirst().first.map { $0.contains(byte: "/") ? $0 : $0 + "/tcp" }
        var count = 0
        for (port, bindings) in ports.sorted(by: { $0.key < $1.key }) where wanted == nil || port == wanted {
            for binding in bindings.array ?? [] {
                let address = binding["HostIp"]?.text ?? ""
                let place =
                    "\(address.contains(byte: ":") ? "[\(address)]" : address):\(binding["HostPort"]?.text ?? "")"
                session.console.line(wanted == nil ? "\(port) -> \(place)" : place)
                count += 1
            }
        }
        if let wanted, count == 0 { throw Failure("\(name) does not publish port \(wanted)") }
    }
}
