import Platform

/// This program's metrics as `/v1/agent/metrics` has them, made of their Prometheus text.
struct AgentMetricsJSON: Encodable {
    /// A gauge has a value, a counter or sample how often and how much.
    struct Series: Encodable {
        var name: String
        var labels: [String: String]
        var value: Double?
        var count: Double?
        var sum: Double?

        enum CodingKeys: String, CodingKey {
            case name = "Name"
            case labels = "Labels"
            case value = "Value"
            case count = "Count"
            case sum = "Sum"
        }
    }

    var timestamp: String
    var gauges: [Series] = []
    var counters: [Series] = []
    var samples: [Series] = []
    var points: [Series] = []

    enum CodingKeys: String, CodingKey {
        case timestamp = "Timestamp"
        case gauges = "Gauges"
        case counters = "Counters"
        case samples = "Samples"
        case points = "Points"
    }

    /// - Parameter text: in Prometheus's exposition format 0.0.4.
    init(_ text: String, at time: Timestamp) {
        timestamp = "\(time)"
        var kinds: [Substring: Substring] = [:]
        for line in text.lines {
            if let comment = line.after(bytes: "# TYPE ") {
                let words = comment.words
                if words.count == 2 { kinds[words[0]] = words[1] }
            }
            guard !line.hasPrefix(bytes: "#"), let (name, labels, value) = Self.parts(of: line), value.isFinite else {
                continue
            }
            var series = Series(name: String(name), labels: labels)
            switch kinds[name] {
            case "gauge":
                series.value = value
                gauges.append(series)
            case "counter":
                (series.count, series.sum) = (value, value)
                counters.append(series)
            default: addSample(series, value)
            }
        }
    }

    /// The sum and the count of a histogram follow each other.
    private mutating func addSample(_ series: Series, _ value: Double) {
        if series.name.hasSuffix("_sum") {
            var sample = series
            sample.name.removeLast("_sum".count)
            sample.sum = value
            samples.append(sample)
        } else if series.name.hasSuffix("_count"), !samples.isEmpty {
            samples[samples.count - 1].count = value
        }
    }

    private static func parts(of line: Substring) -> (name: Substring, labels: [String: String], value: Double)? {
        guard let space = line.lastIndex(byte: " "), let value = Double(line[line.utf8.index(after: space)...]) else {
            return nil
        }
        let (name, rest) = line[..<space].cut(byte: "{")
        return (name, rest.map(labels) ?? [:], value)
    }

    /// `a="b",c="d"}`, with backslashes before quotes, backslashes and `n`.
    private static func labels(_ text: Substring) -> [String: String] {
        var labels: [String: String] = [:]
        var (name, value): ([UInt8], [UInt8]) = ([], [])
        var (isQuoted, isEscaped) = (false, false)
        for byte in text.utf8 {
            switch (isQuoted, byte) {
            case (true, _) where isEscaped:
                value.append(byte == UInt8(ascii: "n") ? 10 : byte)
                isEscaped = false
            case (true, UInt8(ascii: "\\")): isEscaped = true
            case (true, UInt8(ascii: "\"")):
                labels[String(decoding: name, as: UTF8.self)] = String(decoding: value, as: UTF8.self)
                (name, value, isQuoted) = ([], [], false)
            case (true, _): value.append(byte)
            case (false, UInt8(ascii: "\"")): isQuoted = true
            case (false, UInt8(ascii: "=")), (false, UInt8(ascii: ",")), (false, UInt8(ascii: "}")): break
            case (false, _): name.append(byte)
            }
        }
        return labels
    }
}
