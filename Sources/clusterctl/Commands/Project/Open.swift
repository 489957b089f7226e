import APIClient
import Model
import Platform
import Stacks

/// Opens the current directory's application in a browser.
enum Open: Command {
    static let syntax = Syntax(
        path: ["open"], summary: "Print the URLs of this directory's stack, and open the first in a browser",
        positionals: [.init("SERVICE", "Only the URLs of this service", .optional)], options: [ProjectStack.option],
        notes: ["These are the routes of its services. Without routes, they are its published TCP ports."],
        examples: [.init("clusterctl open", "Open the application")])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let services = try await services(arguments, session)
        let listing = try await session.routes(of: services.map(\.id)).value
        var urls = urls(of: listing.routes)
        if urls.isEmpty {
            let node = try await session.engine.fetch(SystemInfo.self, ["info"]).swarm.nodeAddress
            urls = Self.urls(ofPortsOf: services, at: listing.addresses?.first ?? node)
        }
        session.console.warn(of: listing.warnings)
        guard let first = urls.first else {
            if let stack = services.first?.spec.stack,
                (try? await session.engine.settings(of: stack))?.stack.staging?.isRefreshing == true
            {
                throw Failure(
                    "\(stack) serves nothing, because its refresh has not succeeded",
                    hint: "Run 'clusterctl staging refresh \(stack)'.")
            }
            throw Failure(
                "there is no URL to open, because no route is served and no port is published on all nodes",
                hint: "Add the label martlet.route to a service, or run 'clusterctl port-forward SERVICE PORT'.")
        }
        for url in urls { session.console.line(Terminal.harmless(url)) }
        await Browser.open(first, in: session)
    }

    private static func services(_ arguments: Arguments, _ session: Session) async throws -> [Service] {
        guard let name = arguments.positionals.first else {
            return try await StackServiceNames.load(ProjectStack.name(arguments), session).map(\.value)
        }
        if !arguments.flag("stack"), let match = try await ServiceSpelling(name).find(session) {
            return [match.service]
        }
        return try await StackServiceNames.choose([name], of: ProjectStack.name(arguments), session)
    }

    /// The URLs that a browser can open, HTTPS and short ones first.
    static func urls(of routes: [RouteSummary]) -> [String] {
        let served = routes.filter { $0.problem == nil && $0.redirect == nil }.map(\.url)
        let rank = { (url: String) in (url.hasPrefix("https:") ? 0 : 1, url.utf8.count, url) }
        return Set(served).filter { $0.hasPrefix("http") && !$0.contains(byte: "*") }.sorted { rank($0) < rank($1) }
    }

    /// The URLs of the TCP ports that all nodes publish. Those that usually speak HTTP come first, before that of a database.
    static func urls(ofPortsOf services: [Service], at address: String) -> [String] {
        let host = address.contains(byte: ":") ? "[\(address)]" : address
        let published: [PortConfig] = services.flatMap { $0.endpoint.ports ?? [] }
        let ports = published.filter { ($0.transport ?? .tcp) == .tcp && $0.publishMode != .host }
        let isWeb = { (port: PortConfig) in [80, 443, 3000, 5000, 8000, 8080].contains(port.targetPort) }
        return (ports.filter(isWeb) + ports.filter { !isWeb($0) }).compactMap { port in
            port.publishedPort.map { "\(port.targetPort == 443 ? "https" : "http")://\(host):\($0)" }
        }
    }
}
