package import Model
import Platform
import Synchronization

/// The leader's memory of the requests that proxies serve. It is in no replicated state.
package final class TrafficBoard: Sendable {
    /// The requests of a route on all nodes.
    package struct Rate: Equatable {
        /// The rate per second.
        package var requests = 0.0
        package var errors = 0.0
        /// The mean of the nodes, weighted by their requests.
        package var milliseconds = 0.0
    }

    private enum Limits {
        static let tasks = 100_000
        static let routes = 100_000
    }

    private struct State {
        /// The last report of each node.
        var nodes: [String: TrafficReport] = [:]
        /// The sums of all reports.
        var tasks: [String: TrafficReport.Count] = [:]
        /// The sums of the reports since `takeRouteCounts`, by route ID.
        var routes: [String: TrafficReport.Count] = [:]
    }

    /// Woken by each report with counts of tasks.
    let taskReports = Signal()
    private let state = Mutex(State())

    func apply(_ report: TrafficReport, from nodeID: String) {
        guard report.seconds > 0, report.seconds.isFinite else { return }
        state.withLock { state in
            state.nodes[nodeID] = report
            for (id, count) in report.routes where state.routes.count < Limits.routes {
                state.routes[id, default: .init()].add(count)
            }
            for (id, count) in report.tasks where state.tasks.count < Limits.tasks {
                state.tasks[id, default: .init()].add(count)
            }
        }
        if !report.tasks.isEmpty { taskReports.wake() }
    }

    func forget(_ nodeID: String) { state.withLock { $0.nodes[nodeID] = nil } }

    /// The traffic of each route, by route ID. Routes without requests are left out.
    package var rates: [String: Rate] {
        var rates: [String: Rate] = [:]
        for report in state.withLock({ $0.nodes.values }) {
            for (id, count) in report.routes where count.requests > 0 {
                var rate = rates[id] ?? Rate()
                let requests = Double(count.requests) / report.seconds
                rate.milliseconds +=
                    (Double(count.milliseconds) - rate.milliseconds) * requests / (rate.requests + requests)
                rate.requests += requests
                rate.errors += Double(count.errors) / report.seconds
                rates[id] = rate
            }
        }
        return rates
    }

    /// The requests of visitors since the last call, by route ID. A count is negative if a probe's own report is still to come.
    package func takeRouteCounts() -> [String: TrafficReport.Count] {
        state.withLock { state in
            defer { state.routes = [:] }
            return state.routes
        }
    }

    /// Takes a probe out of the next `takeRouteCounts`. Proxies count it like any request.
    package func discountProbe(of routeID: String, isError: Bool) {
        state.withLock { $0.routes[routeID, default: .init()].add(.init(requests: -1, errors: isError ? -1 : 0)) }
    }

    func total(ofTasks ids: [String]) -> TrafficReport.Count {
        state.withLock { state in ids.reduce(into: .init()) { $0.add(state.tasks[$1] ?? .init()) } }
    }

    func forgetTasks(besides kept: Set<String>) {
        state.withLock { $0.tasks = $0.tasks.filter { kept.contains($0.key) } }
    }
}

extension ProxyStatus {
    /// The requests a second of all routes of each service, by its ID. Empty until a proxy has reported to this leader.
    package var requestsByService: [String: Double] {
        guard !reports.isEmpty else { return [:] }
        let rates = traffic.rates
        return plan.table.routes.reduce(into: [:]) {
            $0[$1.value.serviceID, default: 0] += rates[$1.key]?.requests ?? 0
        }
    }
}
