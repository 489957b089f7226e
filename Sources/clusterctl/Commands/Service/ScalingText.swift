import APIClient
import Model
import Platform

/// Messages about services whose number of replicas the managers choose.
enum ScalingText {
    private static let prefix = Label.scalePrefix

    /// A warning if the managers will change the number that a user sets; nil if it stays.
    static func afterScaling(_ service: Service, to replicas: UInt64) -> String? {
        let labels = service.spec.labels ?? [:]
        guard service.spec.isScaled else { return nil }
        let name = service.name ?? service.id
        let bound = { (end: String) in labels[prefix + end].flatMap { UInt64($0) } }
        let hasTarget = ["cpu", "memory", "metric"].contains { labels[prefix + $0] != nil }
        if let most = bound("max"), replicas > most {
            return "\(name) is scaled automatically to \(most) replicas at most, and will be scaled down to that soon"
        }
        if let least = bound("min") ?? (hasTarget ? 1 : nil), replicas < least {
            return "\(name) is scaled automatically to \(least) replicas at least, and will be scaled up to that soon"
        }
        guard hasTarget else { return "\(name) keeps this number until the next time of its schedule" }
        return "\(name) is scaled automatically: it gets more replicas as soon as it needs them, and fewer after "
            + "\(labels[prefix + "cooldown"] ?? "5m") at the earliest"
    }

    /// The present reason and the last decisions, as names and values.
    static func rows(_ service: Service) -> [[String]] {
        guard let scaling = service.scaling else { return [] }
        return (scaling.now.map { [["Scaling", $0]] } ?? [])
            + scaling.decisions.map { ["Scaled", "\($0.at): \($0.from) to \($0.to), \($0.reason)"] }
    }
}
