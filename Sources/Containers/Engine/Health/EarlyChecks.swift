import Platform

/// The times of the additional health checks of a starting task. Their failures do not count. Pure.
///
/// A program may initialize an empty volume and pass its check meanwhile, as PostgreSQL's temporary server does. A check may also create
/// files there before the program does, as RabbitMQ's does. So these checks begin later if a volume is empty, and end once it has files.
/// No delay is long enough for a busy machine, so `HealthChecks` then also skips them until an image with exposed ports listens.
struct EarlyChecks {
    private static let shortestPause: Duration = .milliseconds(50)

    /// The time from the start of the container to the first of them.
    private let delay: Duration
    /// How long the previous check took.
    var lastDuration: Duration = .zero

    init(hasEmptyVolume: Bool) { delay = hasEmptyVolume ? ContainerHealth.Defaults.startInterval : .zero }

    /// The pause before the next one: a tenth of the container's age. Slow checks leave the program at least half of the time.
    func pause(atAge age: Duration) -> Duration { max(Self.shortestPause, age / 10, lastDuration, delay - age) }
}
