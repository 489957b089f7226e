import Discovery
import Engine
import HTTP
import Platform

/// Keeps services of containers registered at this node for as long as the containers run and are healthy (`ContainerServices`).
struct ContainerRegistrar: Sendable {
    private enum Limits {
        static let answerBytes = 64 << 20
        /// Between two rounds without an event.
        static let interval: Duration = .seconds(60)
    }

    /// A registered service, of which only the ID matters.
    private struct Known: Decodable {}

    let containers: ContainerEngine
    let services: LocalServices
    let loop: EventLoop
    private let log = Logger("services")

    init(containers: ContainerEngine, services: LocalServices, loop: EventLoop) {
        self.containers = containers
        self.services = services
        self.loop = loop
    }

    /// Until the task is cancelled.
    func run() async {
        let rounds = ControlLoop(
            to: "register the services of containers", on: loop.time,
            retry: Backoff(from: .seconds(1), to: Limits.interval))
        async let _: Void = follow(waking: rounds.signal)
        var registered: [String: ContainerServices.Registration]?
        await rounds.run {
            registered = try await compare(with: registered.take())
            return Limits.interval
        }
    }

    private func follow(waking signal: Signal) async {
        // A reader that was too slow starts again.
        while !Task.isCancelled {
            for await event in containers.events.listen().following
            where event.type == "container" && !event.action.hasPrefix("exec_") {
                signal.wake()
                services.localChanges.wake()
            }
            signal.wake()
        }
    }

    /// Registers what is missing and removes what is gone.
    ///
    /// - Parameter known: what it has registered before; nil if only `services` know that.
    private func compare(
        with known: [String: ContainerServices.Registration]?
    ) async throws -> [String: ContainerServices.Registration] {
        var wanted: [String: ContainerServices.Registration] = [:]
        for record in await containers.list() where record.specification.standalone != nil && record.state == .running {
            if record.health?.status == .unhealthy { continue }
            let services = ContainerServices(
                name: record.specification.name, environment: record.specification.environment,
                labels: record.specification.labels, ports: record.publishedPorts)
            for registration in services.registrations { wanted[registration.id] = registration }
        }
        var former = Set((known ?? [:]).keys)
        if known == nil {
            let answer = try await services.respond(to: HTTPRequest(.get, "/v1/agent/services"))
            let all = try await answer.decode([String: Known].self, upTo: Limits.answerBytes)
            former = Set(all.keys.filter { $0.hasPrefix(bytes: ContainerServices.prefix) })
        }
        for id in former where wanted[id] == nil {
            let path = "/v1/agent/service/deregister/" + PercentCoding.encodePath(id)
            try await send(HTTPRequest(.put, path), for: id)
        }
        // Each waits until the catalog shows it.
        try await withThrowingTaskGroup(of: Void.self) { group in
            for (id, registration) in wanted where known?[id] != registration {
                let request = HTTPRequest(
                    .put, "/v1/agent/service/register?replace-existing-checks",
                    body: HTTPBody(try JSON.encode(registration)))
                group.addTask { try await send(request, for: id) }
            }
            try await group.waitForAll()
        }
        return wanted
    }

    /// Logs an error instead of throwing it, so that one container does not hold up the others.
    private func send(_ request: HTTPRequest, for id: String) async throws {
        do { _ = try await services.respond(to: request) } catch let error as HTTPError where error.status.code < 500 {
            log.warning("cannot register or remove a container's service", ["service": id, "error": "\(error)"])
        }
    }
}
