import APIClient
import Platform
import Proxy

/// What the probes of this leader have found out about the routes of services.
struct ProbeResults: Sendable, Equatable {
    /// A route whose last probes have all failed in the same places.
    struct Failure: Sendable, Equatable {
        let routeID: String
        /// The URL and its last answer, in words.
        let text: String
        /// True if the proxy serves another certificate than the route's.
        let hasWrongCertificate: Bool
        /// The node whose proxy was tried first.
        let proxyID: String
        /// False if another proxy serves the route.
        let isEverywhere: Bool
        /// The monotonic times of the first and the last of these probes.
        let first: Duration
        let last: Duration
    }

    /// The failure of each service whose probes fail, by its ID.
    var failures: [String: Failure] = [:]
    /// The IDs of the services whose routes have all answered.
    var answering: Set<String> = []
    /// Whether each service that is probed has a result.
    var isComplete = false
}

extension RouteProbe.Answer {
    /// A refusal is an answer, and so is 501 from a server that knows no GET.
    var isFailure: Bool {
        guard case .status(let code) = self else { return true }
        return code >= 500 && code != 501
    }

    /// Whether the probe is subtracted from the route's errors, and not only from its requests.
    var countsAsError: Bool {
        switch self {
        case .status(let code), .wrongCertificate(let code): code >= 500
        case .silence: true
        }
    }

    var hasWrongCertificate: Bool { if case .wrongCertificate = self { true } else { false } }

    /// Completes a sentence that begins with the URL.
    func text(timeout: Duration) -> String {
        switch self {
        case .status(let code): "responds with status \(code)"
        case .silence: "gets no response within \(DurationText.exact(timeout.nanoseconds))"
        case .wrongCertificate: "is served with the wrong certificate"
        }
    }
}
