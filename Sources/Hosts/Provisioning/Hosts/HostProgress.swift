package import Platform
import Synchronization

/// One line for each host, which shows what is being done there.
package final class HostProgress: Sendable {
    private let progress: Progress?
    private let warn: @Sendable (String) -> Void
    private let rows = Mutex<[(host: String, step: String)]>([])

    /// - Parameter progress: nil shows only warnings.
    package init(_ progress: Progress?, warn: @escaping @Sendable (String) -> Void) {
        (self.progress, self.warn) = (progress, warn)
    }

    func show(_ host: String, _ step: String) {
        rows.withLock { rows in
            if let index = rows.firstIndex(where: { $0.host == host }) {
                rows[index].step = step
            } else {
                rows.append((host, step))
            }
            progress?.show(rows.map { "\($0.host): \($0.step)" })
        }
    }

    func warning(_ text: String) {
        rows.withLock { rows in
            progress?.clear()
            rows = []
            warn("Warning: " + Terminal.harmlessLines(text))
        }
    }
}
