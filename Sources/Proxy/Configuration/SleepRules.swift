import Model
import Platform

/// The rules of a route whose stack sleeps when it is idle (docs/design/sleep.md).
///
/// They follow the rules that refuse requests, so that only admitted visitors wake a stack or keep it awake.
struct SleepRules: Equatable {
    /// The port in HAProxy's namespace at which the daemon takes the ID of a service that a request waits for.
    static let wakePort: UInt16 = 9471
    /// The server that passes a waiting request from a former worker to the current one.
    static let successor = "successor"
    /// The number of held requests that a proxy passes to a woken service at a time. All at once would overflow its queue of connections.
    static let turns = 32
    /// The time after which an unanswered request, such as a long poll, gives its turn to the next one.
    static let turnSeconds = 2

    private enum Limits {
        static let browserSeconds = 3
        static let otherSeconds = 300
    }

    /// The end of a request's wait.
    private enum Outcome: String {
        /// It goes to a task.
        case turn
        /// The service has not woken in time, or has had no task for too long.
        case expired
        /// Its worker was replaced, so it goes on waiting in the current one.
        case reloaded

        var condition: String { "{ var(txn.wait) -m str \(rawValue) }" }
    }

    private static let page = """
        <!doctype html><html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width">\
        <meta name="color-scheme" content="light dark"><meta http-equiv="refresh" content="1"><title>Starting</title>\
        <body style="font-family:system-ui;text-align:center;margin-top:30vh"><h1>This application is starting</h1>\
        <p>The page reloads by itself.</p></html>

        """

    let serviceID: String
    /// The name of the route's frontend for held requests, and of its socket. It is the same in all workers.
    private let name: String
    private let transport: String

    /// Nil for a route that never sleeps.
    init?(of entry: ProxyRoute) {
        guard entry.sleep != nil, entry.route.reachesTasks, entry.route.tls != .passthrough else { return nil }
        serviceID = entry.serviceID
        let isHTTP2 = entry.route.options.upstream == .h2c
        name = "held-" + Digest.hex(Digest.sha256("\(isHTTP2) \(entry.route.id)").prefix(12))
        transport = isHTTP2 ? " proto h2" : ""
    }

    /// The first rules of the backend. A request from a former worker was admitted and rewritten there.
    var entry: [String] { [successorTimeout, "http-request allow if { fe_name \(name) }"] }

    /// The rules that follow admission and rewriting. The mark comes before the look at the state: the daemon reads the marks after it has
    /// changed the state, so a request is either held or seen.
    func lines(of backend: String) -> [String] {
        [mark] + holding(for: backend, if: "asleep") + [
            successorTimeout, "http-response lua.end_turn if \(Outcome.turn.condition)",
            "use-server \(Self.successor) if \(Outcome.reloaded.condition)",
            "server \(Self.successor) abns@\(name) send-proxy-v2 weight 0\(transport)",
        ]
    }

    /// The frontend that takes over the held requests of former workers, whose maps and servers no longer change. These requests also
    /// wait for a turn if the service is awake.
    func frontend(of backend: String) -> String {
        SharedSections.section(
            "frontend \(name)",
            ["bind abns@\(name) accept-proxy\(transport)"] + holding(for: backend, if: "TRUE")
                + ["default_backend \(backend)"])
    }

    /// The rule that lifts the route's timeout from a request that is passed on. The current worker applies it after the wait.
    private var successorTimeout: String {
        "http-request set-timeout server 7d if \(Outcome.reloaded.condition)"
    }

    private var mark: String {
        "http-request set-map(\(ProxyMap.used.rawValue)) \(HAProxyWord.format(serviceID)) 1 "
            + "unless \(SharedSections.isProbe) || { \(isListed(in: .used)) }"
    }

    /// The rules that hold a request. They mark it again when it goes on, because a sample may have taken its first mark while it had no task.
    private func holding(for backend: String, if mustWait: String) -> [String] {
        let wait = "http-request lua.await_wake \(HAProxyWord.literal(serviceID)) \(backend)"
        return [
            "acl asleep \(isListed(in: .sleeping))", "acl browser req.hdr(accept) -m beg text/html",
            "\(wait) \(Limits.browserSeconds) if \(mustWait) METH_GET browser",
            "http-request return status 503 content-type 'text/html; charset=utf-8' hdr cache-control no-store hdr retry-after 1 "
                + "string \(HAProxyWord.literal(Self.page)) if \(Outcome.expired.condition)",
            "\(wait) \(Limits.otherSeconds) if \(mustWait) !{ var(txn.wait) -m found } !\(SharedSections.isProbe)",
            "http-request deny deny_status 503 if \(Outcome.expired.condition) || asleep \(SharedSections.isProbe)",
            mark,
        ]
    }

    private func isListed(in map: ProxyMap) -> String {
        "str(\(HAProxyWord.literal(serviceID))),map(\(map.rawValue)) -m found"
    }
}
