import Balancing
import Model
import Planning
import Platform
import Scheduler
import Store

extension CapacityReport.Advice {
    private enum Limits {
        /// A limit is close from this percentage on.
        static let close: Int64 = 85
        /// A reservation is far above a need if it is this many times as much, and larger by `waste`.
        static let far: Int64 = 3
        static let waste = ComputeSize(memoryBytes: 256 << 20, milliCPUs: 500)
        /// A service that was measured for a shorter time may not have had its peak yet.
        static let observation: Duration = .seconds(3 * 86_400)
        /// Suggestions are rounded up to a multiple of this.
        static let step = ComputeSize(memoryBytes: 16 << 20, milliCPUs: 100)
    }

    /// The limits that are close to the service's need, and the reservations that are far above it.
    static func all(for service: Service, _ snapshot: Snapshot, at now: Timestamp) -> [Self] {
        guard let learned = snapshot.get(LearnedUsage.self, service.id) else { return [] }
        let resources = service.spec.taskTemplate.resources
        let basis = "measured for \(span(now - learned.createdAt))"
        let caution =
            now - learned.createdAt < Limits.observation ? ". Wait for a busy day before you lower the reservation" : ""
        return [NodeStrain.Cause.memory, .cpu].flatMap { resource -> [Self] in
            let need = resource.amount(Need(resources, peak: learned.size).learned)
            let limit = resource.amount(ComputeSize(resources?.limits))
            let reserved = resource.amount(ComputeSize(resources?.reservations))
            let text = { (amount: Int64) in
                resource == .cpu ? "\(Amount.cpus(milli: amount)) CPUs" : Amount.memory(amount)
            }
            func advice(_ section: String, _ finding: String, percent: Int64) -> Self {
                let step = resource.amount(Limits.step)
                let value = (need * percent / 100 / step + 1) * step
                let line = resource == .cpu ? "cpus: \"\(Amount.cpus(milli: value))\"" : "memory: \(value >> 20)M"
                return Self(
                    service: service.name ?? service.id, reason: "needs \(text(need)) (\(basis)), \(finding)",
                    composeLines: ["deploy:", "  resources:", "    \(section):", "      \(line)"])
            }
            if limit > 0, need * 100 >= limit * Limits.close {
                return [advice("limits", "which is close to its limit of \(text(limit))", percent: 150)]
            }
            // A reservation as large as the limit protects the service from the kernel's OOM killer.
            guard reserved != limit, reserved >= need * Limits.far, reserved - need >= resource.amount(Limits.waste)
            else { return [] }
            return [advice("reservations", "but reserves \(text(reserved))\(caution)", percent: 125)]
        }
    }

    private static func span(_ time: Duration) -> String {
        let minutes = max(1, time.components.seconds / 60)
        return minutes < 120 ? "\(minutes) min" : minutes < 2_880 ? "\(minutes / 60) hours" : "\(minutes / 1_440) days"
    }
}
