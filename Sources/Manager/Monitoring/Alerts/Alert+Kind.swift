import Model

extension Alert {
    /// The kinds of alerts that this version raises. The raw values are stored, and users name them in labels and silences.
    enum Kind: String, Sendable, CaseIterable {
        case quorumAtRisk = "quorum-at-risk"
        case nodeDown = "node-down"
        case diskFull = "disk-full"
        case nodeProblem = "node-problem"
        case pathBroken = "path-broken"
        case memoryFull = "memory-full"
        case cpuFull = "cpu-full"
        case serviceDegraded = "service-degraded"
        case serviceRestarting = "service-restarting"
        case serviceProblem = "service-problem"
        case outOfMemory = "out-of-memory"
        case updateFailed = "update-failed"
        case jobFailed = "job-failed"
        case imageUnchecked = "image-unchecked"
        case portTaken = "port-taken"
        case portOpen = "port-open"
        case releaseFailed = "release-failed"
        case repositoryProblem = "repository-problem"
        case backupFailed = "backup-failed"
        case backupMissing = "backup-missing"
        case drillFailed = "drill-failed"
        case copyTooOld = "copy-too-old"
        case volumeProblem = "volume-problem"
        case certificateNotRenewed = "certificate-not-renewed"
        case routeProblem = "route-problem"
        case routeDown = "route-down"
        case routeErrors = "route-errors"
        case logMatch = "log-match"
        case receiverFailing = "receiver-failing"
        /// Only sent, after the daily check for newer images.
        case newerImages = "newer-images"
        /// Only sent by `clusterctl alert test`.
        case test
    }

    /// - Parameter key: distinguishes the alert from others about the same object. The default is its kind.
    init(
        _ kind: Kind, _ severity: Severity = .warning, about object: Object, key: String? = nil, reason: String,
        advice: (action: String, command: String)? = nil
    ) {
        self.init(kind: kind.rawValue, severity, about: object, key: key, reason: reason, advice: advice)
    }
}

extension Alert.Kind {
    /// Where users can set the limits of this kind; nil for a kind that is only sent, and has none.
    var limitScope: AlertLimit.Scope? {
        switch self {
        case .nodeDown, .diskFull, .nodeProblem, .pathBroken, .memoryFull, .cpuFull: .settingsAndNodes
        case .serviceDegraded, .serviceRestarting, .outOfMemory, .updateFailed, .jobFailed, .portTaken, .portOpen,
            .routeDown,
            .routeErrors, .logMatch, .imageUnchecked, .serviceProblem:
            .settingsAndServices
        case .quorumAtRisk, .releaseFailed, .repositoryProblem, .backupFailed, .backupMissing, .drillFailed,
            .copyTooOld,
            .volumeProblem, .certificateNotRenewed, .routeProblem, .receiverFailing:
            .settings
        case .newerImages, .test: nil
        }
    }

    /// How long a problem must last before it is listed, unless a user sets `KIND.after`.
    var defaultDelay: String {
        switch self {
        // A new leader needs a moment to reach all managers.
        case .quorumAtRisk: "10s"
        // Most obstacles of a task clear within this time, and it covers several retries of a delivery.
        case .serviceDegraded, .receiverFailing: "30s"
        case .routeErrors: "1m"
        case .routeDown: "2m"
        case .memoryFull: "10m"
        case .cpuFull: "30m"
        default: "0s"
        }
    }
}
