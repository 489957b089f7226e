import Model
import Platform
import Synchronization

/// Finds the managers again when none of those that this node knew responds: any other member may know who they are now.
final class ManagerSearch: Sendable {
    enum Limits {
        /// Members that are asked in one search, drawn from all that are known.
        static let members = 8
        /// Between two searches.
        static let interval: Duration = .seconds(5)
        /// Until the operator is told that no manager responds.
        static let patience: Duration = .seconds(10)
    }

    private struct State {
        /// Since when no manager has responded.
        var since: Duration?
        var last: Duration?
        var tried: [String] = []
        var hasWarned = false
    }

    private let links: ClusterLinks
    private let whereabouts: Whereabouts
    private let members: @Sendable () async -> [String]
    private let state = Mutex(State())
    private let log = Logger("manager-search")

    /// - Parameter members: addresses where other members may have their cluster port.
    init(links: ClusterLinks, whereabouts: Whereabouts, members: @escaping @Sendable () async -> [String]) {
        self.links = links
        self.whereabouts = whereabouts
        self.members = members
    }

    /// A manager responds.
    func end() { state.withLock { $0 = State() } }

    /// The problem and its solution, for the operator; nil while a manager responds, or did a moment ago.
    var advice: String? {
        let now = links.loop.time.monotonic
        let tried = state.withLock { state in
            state.since.map { now - $0 >= Limits.patience } == true ? state.tried : nil
        }
        guard let tried else { return nil }
        return
            "no manager responds (tried: \(tried.isEmpty ? "none" : tried.joined(separator: ", "))). "
            + "Containers keep running. If the managers have other addresses now, run 'clusterctl reconnect HOST' "
            + "with the address of one"
    }

    /// Called when none of the managers at `tried` responds.
    ///
    /// - Returns: addresses of managers that were not tried yet.
    func run(besides tried: [String]) async -> [String] {
        let now = links.loop.time.monotonic
        let isDue = state.withLock { state in
            state.since = state.since ?? now
            state.tried = tried
            if let last = state.last, now - last < Limits.interval { return false }
            state.last = now
            return true
        }
        warn()
        guard isDue else { return [] }
        let candidates = Set(tried + (await members())).shuffled().prefix(Limits.members)
        let told = await withTaskGroup(of: [ManagerEndpoint].self) { group in
            for address in candidates {
                group.addTask { [links] in (try? await links.managers(knownAt: address)) ?? [] }
            }
            return await group.reduce(into: []) { $0 += $1 }
        }
        whereabouts.note(told)
        var seen = Set(tried)
        let news = told.map(\.address).filter { seen.insert($0).inserted }
        if !news.isEmpty { log.info("other members named managers", ["managers": news.joined(separator: " ")]) }
        return news
    }

    private func warn() {
        guard let advice else { return }
        let isNews = state.withLock { state in
            defer { state.hasWarned = true }
            return !state.hasWarned
        }
        if isNews { log.warning(advice, ["next": "clusterctl reconnect HOST"]) }
    }
}
