public import Platform

/// The state of a service in a stack that sleeps when it is idle (docs/design/sleep.md).
public struct ServiceSleep: Codable, Sendable, Equatable {
    /// The steps from running to sleep and back, in their order.
    public enum Phase: String, Codable, Sendable {
        case awake
        /// Its tasks still run, and proxies hold new requests.
        case closing
        /// Its tasks are replaced by tasks that are prepared and do not start.
        case asleep
        /// It is needed, and its tasks start once its dependencies run.
        case waiting
        /// Its tasks may run. Proxies hold requests until all services of the stack run.
        case starting
    }

    public static let off = "off"
    /// The times that the label may have, for messages.
    public static let timeRange = "a time from 1s to 720h, such as 15m"

    public var phase: Phase
    /// The start of the phase. `awake` keeps that of the phase before it.
    public var since: Timestamp
    /// Why the stack stays awake; nil if it can sleep.
    public var obstacle: String?

    public init(_ phase: Phase, since: Timestamp) {
        self.phase = phase
        self.since = since
    }

    /// The time in a value of the label; nil if it is none of `timeRange`.
    public static func time(_ text: String) -> Duration? {
        Quantity.nanoseconds(text).map(Duration.nanoseconds).flatMap {
            (.seconds(1)...(.seconds(720 * 3_600))).contains($0) ? $0 : nil
        }
    }

    enum CodingKeys: String, CodingKey {
        case phase = "Phase"
        case since = "Since"
        case obstacle = "Obstacle"
    }
}

extension Service {
    /// `awake` for a service whose stack never sleeps.
    public var sleepPhase: ServiceSleep.Phase { sleep?.phase ?? .awake }

    /// Whether its tasks are stopped, or are being stopped, for lack of requests.
    public var isAsleep: Bool { sleepPhase == .asleep }

    /// Whether its stack is starting it after a sleep.
    public var isWaking: Bool { sleepPhase == .waiting || sleepPhase == .starting }
}
