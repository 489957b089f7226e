import APIClient
import ControlAPI
import Dispatcher
import Model
import Planning
import Platform
import Store

/// Finds nodes whose memory, processors or disk are nearly full, from the figures that they report.
struct LoadFindings {
    /// A listed alert stays until the figure is below this part of its limit.
    private static let recovery = 0.95

    /// The limits of a node that is not down, in the units of `NodeUsage`. Infinity stands for none.
    private struct Marks {
        let nodeID: String
        let memory: Double
        let milliCPUs: Double
        let diskPercent: Double
    }

    private var marks: [Marks] = []
    private var stamps: [UInt64] = []

    mutating func all(in snapshot: Snapshot, _ usage: UsageFigures) -> [Finding] {
        refresh(from: snapshot)
        let open = snapshot.alertJournal.openAlerts(of: [.memoryFull, .cpuFull, .diskFull])
        var findings: [Finding] = []
        for mark in marks {
            guard let figures = usage.of(node: mark.nodeID) else {
                // A new leader has no figures yet.
                for alert in open where alert.object.id == mark.nodeID {
                    guard let node = snapshot.get(Node.self, mark.nodeID),
                        alert.kind != Alert.Kind.diskFull.rawValue || mark.diskPercent.isFinite
                    else { continue }
                    findings.append(Finding(alert, of: node, snapshot, after: nil))
                }
                continue
            }
            func add(_ kind: Alert.Kind, _ value: Double, _ limit: Double) {
                guard value >= limit * Self.recovery, let node = snapshot.get(Node.self, mark.nodeID),
                    let delay = AlertLimits(snapshot).with(node.spec.labels).delay(of: kind)
                else { return }
                findings.append(
                    Finding(Self.alert(kind, value, of: node), of: node, snapshot, after: value >= limit ? delay : nil))
            }
            add(.memoryFull, Double(figures.memory), mark.memory)
            add(.cpuFull, Double(figures.milliCPUs), mark.milliCPUs)
            add(.diskFull, Double(figures.diskPercent ?? 0), mark.diskPercent)
        }
        return findings
    }

    private static func alert(_ kind: Alert.Kind, _ value: Double, of node: Node) -> Alert {
        let resources = node.description.resources
        let (what, size) =
            switch kind {
            case .memoryFull: ("its memory", Double(resources.memoryBytes ?? 0))
            case .cpuFull: ("its CPUs", Double(resources.nanoCPUs ?? 0) / 1e6)
            default: ("the disk of its data directory", 100.0)
            }
        return Alert(
            kind, about: node.alertObject,
            reason: "\(node.displayName) uses \(Int(min(100, 100 * value / size).rounded())) % of \(what)",
            advice: kind == .diskFull
                ? ("Check the disk usage on that node", "clusterctl system df")
                : ("List the largest consumers", "clusterctl top"))
    }

    private mutating func refresh(from snapshot: Snapshot) {
        let present = [snapshot.stamp(of: Node.self), snapshot.stamp(of: AlertSettings.self)]
        guard present != stamps else { return }
        stamps = present
        let cluster = AlertLimits(snapshot)
        let shares = { (limits: AlertLimits) in [.memoryUsed, .cpuUsed, .diskUsed].map(limits.share) }
        let usual = shares(cluster)
        marks = snapshot.all(Node.self) { $0.status.state != .down && !$0.status.hasLeft }.map { node in
            let own = node.spec.labels.map { shares(cluster.with($0)) } ?? usual
            let mark = { (share: Double?, size: Double) in size > 0 ? (share ?? .infinity) * size : .infinity }
            let resources = node.description.resources
            return Marks(
                nodeID: node.id, memory: mark(own[0], Double(resources.memoryBytes ?? 0)),
                milliCPUs: mark(own[1], Double(resources.nanoCPUs ?? 0) / 1e6), diskPercent: mark(own[2], 100).rounded()
            )
        }
    }
}
