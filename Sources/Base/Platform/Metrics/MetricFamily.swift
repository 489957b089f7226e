internal import Synchronization

/// Numbers of one name for objects that come and go, read when they are asked for.
public struct MetricFamily: Sendable {
    public var name: String
    public var help: String
    /// Whether they only grow.
    public var isCounter: Bool
    public var values: [(labels: Metrics.Labels, value: Double)]

    private var bounds: [Double] = []
    private var histograms: [(labels: Metrics.Labels, counts: [Double], sum: Double)] = []

    /// A family of histograms.
    ///
    /// - Parameter values: each with the count of every bucket, and of what is beyond the last bound.
    public init(
        histogram name: String, help: String, bounds: [Double],
        values: [(Metrics.Labels, counts: [Double], sum: Double)]
    ) {
        self.init(name: name, help: help, values: [])
        self.bounds = bounds
        histograms = values.map { (labels: $0.0, counts: $0.counts, sum: $0.sum) }
    }

    fileprivate var type: String { !bounds.isEmpty ? "histogram" : isCounter ? "counter" : "gauge" }

    /// The lines of the family, each with the end of its name.
    fileprivate var samples: [(suffix: String, labels: Metrics.Labels, value: Double)] {
        var samples = values.map { ("", $0.labels, $0.value) }
        for (labels, counts, sum) in histograms {
            var total = 0.0
            for (bound, count) in zip(bounds.map(Metrics.number) + ["+Inf"], counts) {
                total += count
                samples.append(("_bucket", labels.merging(["le": bound]) { $1 }, total))
            }
            samples += [("_sum", labels, sum), ("_count", labels, total)]
        }
        return samples
    }

    public init(name: String, help: String, isCounter: Bool = false, values: [(Metrics.Labels, Double)]) {
        self.name = name
        self.help = help
        self.isCounter = isCounter
        self.values = values.map { (labels: $0.0, value: $0.1) }
    }
}

extension Metrics {
    /// Reads the families of one source; nil once the source is gone for good.
    public typealias Reader = @Sendable () async -> [MetricFamily]?

    /// The text of `render` and that of all sources.
    public func gather() async -> String {
        var text = render()
        for (id, reader) in readers.withLock({ $0 }).sorted(by: { $0.key < $1.key }) {
            guard let families = await reader() else {
                readers.withLock { $0[id] = nil }
                continue
            }
            for family in families { text += Self.text(of: family) }
        }
        return text
    }

    /// Adds a source of numbers that is asked with each `gather`.
    public func add(_ reader: @escaping Reader) {
        readers.withLock { readers in readers[(readers.keys.max() ?? 0) + 1] = reader }
    }

    private static func text(of family: MetricFamily) -> String {
        let samples = family.samples
        guard !samples.isEmpty else { return "" }
        var text = "# HELP \(family.name) \(escaped(family.help, quotes: false))\n"
        text += "# TYPE \(family.name) \(family.type)\n"
        for (suffix, labels, value) in samples {
            text += "\(family.name)\(suffix)\(braced(Self.text(labels))) \(number(value))\n"
        }
        return text
    }
}
