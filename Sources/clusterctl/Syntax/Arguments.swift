import APIClient
import Platform

/// A parsed command line. Each reader validates the value it returns and names the option in its error.
struct Arguments: Sendable {
    let path: [String]
    var values: [String: [String]] = [:]
    var positionals: [String] = []
    /// The words after `--`.
    var trailing: [String] = []

    init(path: [String]) { self.path = path }

    /// The values of an option; nil if it is not given. Debug builds stop at a name that no command declares, which would otherwise
    /// read as not given.
    func given(_ name: String) -> [String]? {
        assert(CommandTree.optionNames.contains(name), "no command has the option --\(name)")
        return values[name]
    }

    func flag(_ name: String) -> Bool { given(name) != nil }

    func value(_ name: String) -> String? { given(name)?.last }

    func values(_ name: String) -> [String] { given(name) ?? [] }

    /// A whole number within bounds.
    func integer(_ name: String, in range: ClosedRange<Int>) throws(UsageError) -> Int? {
        guard let text = value(name) else { return nil }
        guard let number = Int(text), range.contains(number) else {
            let bounds =
                range.upperBound == .max
                ? "\(range.lowerBound) or more" : "from \(range.lowerBound) to \(range.upperBound)"
            throw invalid(name, text, "a whole number \(bounds)")
        }
        return number
    }

    /// Nanoseconds, from `1m30s`.
    func nanoseconds(_ name: String) throws(UsageError) -> Int64? {
        guard let text = value(name) else { return nil }
        guard let duration = DurationText.parse(text) else { throw invalid(name, text, "a duration such as 1m30s") }
        return duration
    }

    /// Bytes, from `512M` or `2 GB`.
    func bytes(_ name: String) throws(UsageError) -> Int64? {
        guard let text = value(name) else { return nil }
        guard let bytes = ByteSize.parse(text) else { throw invalid(name, text, "a size such as 512M or 2GB") }
        return bytes
    }

    /// Billionths of a CPU, from `0.5`.
    func nanoCPUs(_ name: String) throws(UsageError) -> Int64? {
        guard let text = value(name) else { return nil }
        guard let cpus = Double(text), cpus >= 0, cpus <= 1_000_000 else {
            throw invalid(name, text, "a number of CPUs such as 0.5")
        }
        return Int64((cpus * 1e9).rounded())
    }

    /// One of several words.
    func choice(_ name: String, of words: [String]) throws(UsageError) -> String? {
        guard let text = value(name) else { return nil }
        guard words.contains(text) else {
            throw invalid(name, text, words.dropLast().joined(separator: ", ") + " or " + (words.last ?? ""))
        }
        return text
    }

    /// `KEY=VALUE`, repeated; a lone `KEY` has the empty value. Nil if the option is not given.
    func pairs(_ name: String) throws(UsageError) -> [String: String]? {
        guard let words = given(name) else { return nil }
        var pairs: [(String, String)] = []
        for word in words {
            let (key, value) = word.split(at: "=")
            guard !key.isEmpty else { throw invalid(name, word, "KEY=VALUE") }
            pairs.append((key, value ?? ""))
        }
        do { return try Dictionary(named: pairs) } catch { throw usage("--\(name) \(error)") }
    }

    /// - Parameter rule: what the value must be, such as "a whole number".
    func invalid(_ name: String, _ text: String, _ rule: String) -> UsageError {
        UsageError("--\(name) must be \(rule), not '\(text)'", path: path)
    }

    func usage(_ message: String) -> UsageError { UsageError(message, path: path) }
}
