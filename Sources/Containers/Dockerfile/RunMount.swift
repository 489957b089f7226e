import Platform

/// The options of one `RUN --mount=…`.
///
/// Source: Dockerfile reference, "RUN --mount".
package struct RunMount: Equatable, Sendable {
    package typealias Problem = InstructionParser.Problem

    package enum Kind: String, Sendable { case bind, cache, secret, tmpfs, ssh }

    /// Options that only some types have.
    private static let restricted: [String: [Kind]] = [
        "from": [.bind, .cache, .tmpfs], "required": [.secret, .ssh], "sharing": [.cache], "size": [.tmpfs],
        "env": [.secret],
        "mode": [.cache, .secret, .ssh], "uid": [.cache, .secret, .ssh], "gid": [.cache, .secret, .ssh],
    ]

    package var kind = Kind.bind
    package var target: String?
    package var source: String?
    /// A stage or an image.
    package var from: String?
    package var id: String?
    /// The variable that has a secret as its value.
    package var variable: String?
    package var isReadOnly: Bool?
    package var isRequired = false
    /// False for `sharing=private` and `sharing=locked`.
    package var isShared = true
    /// Permission bits.
    package var mode: UInt32?
    package var user: UInt32?
    package var group: UInt32?
    /// Bytes of a tmpfs.
    package var size: Int64?

    /// - Parameter expand: replaces the variables in a value. An option whose value is empty afterwards keeps its default.
    package init(_ text: String, _ expand: (String) throws(Problem) -> String) throws(Problem) {
        let fields = Self.fields(of: text)
        for (name, value) in fields {
            guard let value else {
                guard ["readonly", "ro", "readwrite", "rw", "required"].contains(name) else {
                    throw Problem("invalid field '\(name.prefix(80))' of --mount: it needs a value")
                }
                try set(name, to: "true")
                continue
            }
            let expanded = name == "from" ? value : try expand(value)
            if !expanded.isEmpty { try set(name, to: expanded) }
        }
        for (name, _) in fields where Self.restricted[name]?.contains(kind) == false {
            throw Problem("RUN --mount=type=\(kind.rawValue) has no option \(name)")
        }
    }

    /// The value of `from`. It has no variables, because the order of stages is decided before they are known.
    package static func from(in text: String) -> String? { fields(of: text).last { $0.name == "from" }?.value }

    private static func fields(of text: String) -> [(name: String, value: String?)] {
        text.split(byte: ",").map { field in
            let (name, value) = InstructionParser.pair(String(field))
            return (name.lowercased(), value)
        }
    }

    private mutating func set(_ name: String, to value: String) throws(Problem) {
        func valid<Value>(_ parsed: Value?, _ expected: String) throws(Problem) -> Value {
            guard let parsed else { throw Problem("invalid value for \(name): \(value.prefix(40)). Use \(expected)") }
            return parsed
        }
        let flag = InstructionArguments.boolean(value)
        switch name {
        case "type": kind = try valid(Kind(rawValue: value.lowercased()), "bind, cache, secret, ssh or tmpfs")
        case "target", "dst", "destination": target = value
        case "source", "src": source = value
        case "from": from = value
        case "id": id = value
        case "readonly", "ro": isReadOnly = try valid(flag, "true or false")
        case "readwrite", "rw": isReadOnly = try !valid(flag, "true or false")
        case "required": isRequired = try valid(flag, "true or false")
        case "sharing":
            let modes = ["shared": true, "private": false, "locked": false]
            isShared = try valid(modes[value.lowercased()], "shared, private or locked")
        case "mode": mode = try valid(Self.number(value, radix: 8, atMost: 0o7777), "an octal number") as UInt32
        case "uid": user = try valid(Self.number(value, radix: 10, atMost: .max - 1), "a number") as UInt32
        case "gid": group = try valid(Self.number(value, radix: 10, atMost: .max - 1), "a number") as UInt32
        case "size": size = try valid(Self.bytes(value), "a size such as 64m") as Int64
        case "env": variable = value
        default: throw Problem("unexpected key '\(name.prefix(80))' in --mount")
        }
    }

    private static func number(_ text: String, radix: Int, atMost limit: UInt32) -> UInt32? {
        UInt32(text, radix: radix).flatMap { $0 <= limit ? $0 : nil }
    }

    /// `64m`, `1GB`.
    private static func bytes(_ text: String) -> Int64? {
        let digits = text.utf8.prefix(while: \.isDigit)
        var unit = String(text.utf8[digits.endIndex...]) ?? ""
        unit = unit.lowercased()
        if unit.hasSuffix("b") { unit.removeLast() }
        if unit.hasSuffix("i") { unit.removeLast() }
        guard let number = Int64(Substring(digits)), let power = ["", "k", "m", "g", "t"].firstIndex(of: unit) else {
            return nil
        }
        let (result, isTooLarge) = number.multipliedReportingOverflow(by: 1 << (10 * power))
        return isTooLarge ? nil : result
    }
}
