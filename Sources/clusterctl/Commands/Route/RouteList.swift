import APIClient
import HTTP
import Model
import Platform

/// Lists the routes of services.
enum RouteList: Command {
    /// Tasks that a row names.
    private static let namedTasks = 3

    static let syntax = Syntax(
        path: ["route", "ls"],
        summary: "List the routes of the reverse proxy: host names and paths with their tasks and certificates",
        positionals: [.init("SERVICE", "Show only the routes of these services", .any)],
        notes: ["Warnings below the table say why a route is not served, or has no certificate."])

    static func run(_ arguments: Arguments, in session: Session) async throws {
        let answer = try await session.routes(of: arguments.positionals)
        // They only explain the routes without tasks, so the list is shown without them too.
        let services: [Service]? =
            answer.value.routes.contains(where: \.tasks.isEmpty)
            ? try? await session.engine.fetch([Service].self, ["services"], query: [("status", "true")]) : nil
        try session.show(listing(answer, services: services ?? [], now: session.now))
        if case .table = session.format, let addresses = answer.value.addresses, !addresses.isEmpty {
            session.console.warn(Terminal.harmless("Addresses for DNS: \(addresses.joined(separator: ", "))"))
        }
        session.console.warn(of: answer.value.warnings)
    }

    static func listing(_ answer: Fetched<RouteListing>, services: [Service] = [], now: Timestamp) -> Listing {
        Listing(
            [
                "ROUTE": "Route", "SERVICE": "Service", "TASKS": "Tasks", "CERTIFICATE": "Certificate",
                "PROTECTION": "Protections",
            ],
            rows: zip(answer.value.routes, answer.raw["Routes"]?.array ?? []).map { route, raw in
                .init(
                    cells: [
                        route.id, route.service, tasks(of: route, services), certificate(of: route, now),
                        route.protections?.joined(separator: ", ") ?? "",
                    ], object: raw,
                    id: route.id)
            })
    }

    static func tasks(of route: RouteSummary, _ services: [Service]) -> String {
        if route.problem != nil { return "not served" }
        if let target = route.redirect { return "redirects to \(target)" }
        if route.isInMaintenance { return "in maintenance" }
        if route.isAsleep == true { return "asleep" }
        guard !route.tasks.isEmpty else {
            if route.isWaking == true { return "waking" }
            let lacksLeader = services.contains {
                $0.id == route.serviceID && $0.spec.hasLeaderCheck && $0.serviceStatus?.runningTasks ?? 0 > 0
            }
            return lacksLeader ? "no ready leader" : "none ready"
        }
        let more = route.tasks.count - namedTasks
        return route.tasks.prefix(namedTasks).joined(separator: ", ") + (more > 0 ? " and \(more) more" : "")
    }

    private static func certificate(of route: RouteSummary, _ now: Timestamp) -> String {
        guard let certificate = route.certificate else {
            return route.tls == .passthrough && !route.url.hasPrefix("tcp:") ? "the task's own" : "none"
        }
        guard let end = certificate.expiresAt else { return certificate.problem == nil ? "being ordered" : "missing" }
        return "\(certificate.issuer), "
            + (end <= now ? "expired" : "\(DurationText.human(end - now).firstLowercased) left")
    }
}

extension Session {
    /// The routes of these services, or of all.
    func routes(of services: [String] = []) async throws -> Fetched<RouteListing> {
        try await engine.fetch(
            Fetched<RouteListing>.self, ["cluster", "routes"], query: services.map { ("service", $0) })
    }

    /// Says where a service that was just deployed is reached, and what is in the way.
    func reportRoutes(of service: Service, isQuiet: Bool) async {
        guard let listing = try? await routes(of: [service.id]).value, !listing.routes.isEmpty else { return }
        for route in listing.routes where !isQuiet && route.problem == nil && route.redirect == nil {
            let isOrdered = route.certificate.map { $0.expiresAt == nil && $0.problem == nil } ?? false
            let note = isOrdered ? " once it has its certificate. 'clusterctl route ls' shows that" : ""
            console.line("\(route.service) is served at \(route.url)\(note)")
        }
        // The managers have warned of these when the service was written.
        console.warn(of: listing.warnings.filter { $0.cut(bytes: WarningStart.traefikRouter).after == nil })
    }
}
