import Platform

/// Counts of a name server's queries, by their result.
struct NameServerCounters: Sendable {
    let answered: Counter
    let cached: Counter
    let forwarded: Counter
    let refused: Counter
    let damaged: Counter
    let overloaded: Counter

    init(_ metrics: Metrics) {
        func counter(_ result: String) -> Counter {
            metrics.counter(
                "martlet_dns_queries_total", "Queries to the node's DNS server.", labels: ["result": result])
        }
        answered = counter("answered")
        cached = counter("cached")
        forwarded = counter("forwarded")
        refused = counter("refused")
        damaged = counter("damaged")
        overloaded = counter("overloaded")
    }

    func add(_ counts: DirectoryResponder.Counts) {
        answered.increment(by: UInt64(counts.answered))
        if counts.refused > 0 { refused.increment(by: UInt64(counts.refused)) }
        if counts.damaged > 0 { damaged.increment(by: UInt64(counts.damaged)) }
    }
}
