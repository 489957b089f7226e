import Platform
import YAML

/// Takes the settings of a mapping one after the other, as what they should be. What is left in the end nobody has understood.
struct SettingTaker {
    /// `services.web.deploy`
    let path: String
    let place: Place
    private(set) var rest: Fields

    init(_ setting: Setting?, _ path: String, at place: Place) {
        self.path = path
        self.place = setting?.place ?? place
        rest = setting?.fields ?? Fields()
    }

    var isEmpty: Bool { rest.isEmpty }

    /// Nil if there is none, or it is null.
    mutating func take(_ key: String) -> Setting? {
        defer { rest[key] = nil }
        guard let value = rest[key], !value.isNull else { return nil }
        return value
    }

    /// The settings below a key.
    mutating func below(_ key: String) -> SettingTaker { SettingTaker(take(key), "\(path).\(key)", at: place) }

    mutating func text(_ key: String) -> String? { take(key)?.text }

    /// Empty where there are none.
    mutating func texts(_ key: String) -> [String] { (take(key)?.list ?? []).compactMap(\.text) }

    /// The same as the Engine API has it: nil if there are none.
    mutating func list(_ key: String) -> [String]? {
        let texts = texts(key)
        return texts.isEmpty ? nil : texts
    }

    /// Names and values; a name alone has the empty value. Nil if there are none.
    mutating func pairs(_ key: String) throws(ComposeError) -> [String: String]? {
        guard let value = take(key), let entries = value.fields?.entries, !entries.isEmpty else { return nil }
        do { return try Dictionary(named: entries.map { ($0.key, $0.value.text ?? "") }) } catch {
            throw ComposeError("\(path).\(key): \(error)", at: value.place)
        }
    }

    mutating func flag(_ key: String) throws(ComposeError) -> Bool? {
        guard let value = take(key) else { return nil }
        switch value.text?.lowercased() {
        case "true", "yes", "on", "1": return true
        case "false", "no", "off", "0": return false
        default: throw wrong(key, value, "true or false")
        }
    }

    mutating func integer(_ key: String, in range: ClosedRange<Int64> = 0...(.max)) throws(ComposeError) -> Int64? {
        guard let value = take(key) else { return nil }
        guard let number = value.text.flatMap({ Int64($0) }), range.contains(number) else {
            let bounds =
                range.upperBound == .max
                ? "\(range.lowerBound) or more" : "from \(range.lowerBound) to \(range.upperBound)"
            throw wrong(key, value, "a whole number \(bounds)")
        }
        return number
    }

    /// A port, or a range of them such as `8080-8082`. Nil for an empty text.
    ///
    /// - Parameter allowsAny: whether 0 stands for any port.
    mutating func portRange(_ key: String, allowsAny: Bool = false) throws(ComposeError) -> PortRange? {
        guard let value = take(key), value.text?.isEmpty != true else { return nil }
        guard let range = value.text.flatMap({ PortRange($0) }), allowsAny || range.numbers.lowerBound > 0 else {
            throw wrong(key, value, "a port from 1 to 65535, or a range such as 8080-8082")
        }
        return range
    }

    /// Permission bits: `0440`, as a number or as text.
    mutating func mode(_ key: String) throws(ComposeError) -> UInt32? {
        guard let value = take(key) else { return nil }
        var mode = value.text.flatMap { UInt32($0.after(bytes: "0o") ?? $0[...], radix: 8) }
        // Without a leading zero, YAML has read a decimal number.
        if case .scalar(let scalar) = value.content, case .integer(let number) = scalar.value {
            mode = UInt32(exactly: number)
        }
        guard let mode, mode <= 0o7777 else { throw wrong(key, value, "octal permissions such as 0440") }
        return mode
    }

    mutating func number(_ key: String) throws(ComposeError) -> Double? {
        guard let value = take(key) else { return nil }
        guard let number = value.text.flatMap({ Double($0) }), (0...1e9).contains(number) else {
            throw wrong(key, value, "a number")
        }
        return number
    }

    /// Billionths of a CPU.
    mutating func nanoCPUs(_ key: String) throws(ComposeError) -> Int64? {
        try number(key).map { Int64(($0 * 1e9).rounded()) }
    }

    mutating func nanoseconds(_ key: String) throws(ComposeError) -> Int64? {
        guard let value = take(key) else { return nil }
        guard let duration = value.text.flatMap({ Quantity.nanoseconds($0) }) else {
            throw wrong(key, value, "a duration such as 1m30s")
        }
        return duration
    }

    /// - Parameter allowsNone: whether -1 stands for no limit.
    mutating func bytes(_ key: String, allowsNone: Bool = false) throws(ComposeError) -> Int64? {
        guard let value = take(key) else { return nil }
        if allowsNone, value.text == "-1" { return -1 }
        guard let bytes = value.text.flatMap({ Quantity.bytes($0) }) else {
            throw wrong(key, value, "a size such as 512M")
        }
        return bytes
    }

    mutating func choice(_ key: String, of words: [String]) throws(ComposeError) -> String? {
        guard let value = take(key) else { return nil }
        guard let text = value.text, words.contains(text) else {
            throw wrong(key, value, words.dropLast().joined(separator: ", ") + " or " + (words.last ?? ""))
        }
        return text
    }

    private func wrong(_ key: String, _ value: Setting, _ rule: String) -> ComposeError {
        ComposeError("\(path).\(key) must be \(rule), not '\((value.text ?? "").prefix(100))'", at: value.place)
    }
}
