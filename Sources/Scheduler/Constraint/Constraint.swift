import Model
import Platform

/// One condition on a node: `node.labels.zone==a`, `node.labels.kernel >= 5.10`, `node.hostname =~ host[1-3]*`. Docker's clients hand
/// them on as they are; `==` and `!=` mean what they do in Docker.
///
/// Values compare without regard to the case of letters; a label that a node lacks is an empty value, so `!=` holds for it, and nothing
/// else does.
public struct Constraint: Sendable, Equatable, CustomStringConvertible {
    /// Bytes of the longest constraint that is read.
    public static let maximumLength = 1_024

    /// The property of a node that is compared.
    public enum Subject: Sendable, Hashable {
        case nodeID
        case hostname
        case role
        case operatingSystem
        case architecture
        case nodeLabel(String)
        case engineLabel(String)
    }

    public let subject: Subject
    public let comparison: Comparison
    public let value: String
    /// The subject, as it is written.
    public let key: String
    private let pattern: Glob?

    public var description: String { "\(key)\(comparison.rawValue)\(value)" }

    public static func == (left: Constraint, right: Constraint) -> Bool {
        left.subject == right.subject && left.comparison == right.comparison && left.value == right.value
    }

    /// Reads a constraint as users write it; spaces around the parts do not count.
    public init(_ text: String) throws(ConstraintError) {
        guard text.utf8.count <= Constraint.maximumLength else {
            throw ConstraintError(constraint: String(text.prefix(64)) + "…", reason: .tooLong)
        }
        let characters = Array(text.utf8)
        guard let position = characters.firstIndex(where: { "=!<>".utf8.contains($0) }),
            let comparison = Comparison(beginning: characters[position...])
        else {
            throw ConstraintError(constraint: text, reason: .noOperator)
        }
        let key = Constraint.trimmed(characters[..<position])
        let value = Constraint.trimmed(characters[(position + comparison.rawValue.utf8.count)...])
        guard key.utf8.count > 1, key.utf8.enumerated().allSatisfy({ Constraint.isKeyByte($1, first: $0 == 0) }) else {
            throw ConstraintError(constraint: text, reason: .badKey(key))
        }
        guard !value.isEmpty, value.utf8.allSatisfy(Constraint.isValueByte) else {
            throw ConstraintError(constraint: text, reason: .badValue(value))
        }
        guard let subject = Subject(key) else {
            throw ConstraintError(constraint: text, reason: .unknownKey(key))
        }
        if comparison.isRange, VersionText(value) == nil {
            throw ConstraintError(constraint: text, reason: .noVersion(value))
        }
        self.subject = subject
        self.comparison = comparison
        self.value = value
        self.key = key
        pattern = comparison == .matches ? Glob(lenient: folded(value)) : nil
    }

    /// Whether the node fulfils it.
    public func isSatisfied(by node: NodeTraits) -> Bool {
        let actual = subject.value(on: node)
        switch comparison {
        case .equal: return isEqual(actual)
        case .notEqual: return !isEqual(actual)
        case .matches: return !actual.isEmpty && pattern?.matches(folded(actual)) == true
        case .less, .atMost, .more, .atLeast: break
        }
        guard let has = VersionText(actual), let wants = VersionText(value) else { return false }
        return switch comparison {
        case .less: has < wants
        case .atMost: !(wants < has)
        case .more: wants < has
        default: !(has < wants)
        }
    }

    private func isEqual(_ actual: String) -> Bool {
        subject == .architecture
            ? Architecture.name(of: actual) == Architecture.name(of: value) : folded(actual) == folded(value)
    }

    private static func trimmed(_ bytes: ArraySlice<UInt8>) -> String {
        let isSpace: (UInt8) -> Bool = { $0 == UInt8(ascii: " ") || $0 == UInt8(ascii: "\t") }
        let tail = bytes.drop(while: isSpace)
        let end = tail.lastIndex { !isSpace($0) }.map { $0 + 1 } ?? tail.startIndex
        return String(decoding: tail[tail.startIndex..<end], as: UTF8.self)
    }

    private static func isKeyByte(_ byte: UInt8, first: Bool) -> Bool {
        byte.isLetter || byte == UInt8(ascii: "_") || !first && (byte.isDigit || "-./".utf8.contains(byte))
    }

    private static func isValueByte(_ byte: UInt8) -> Bool {
        byte.isLetter || byte.isDigit || #":-_ .*()?+[]\^$|/@,"#.utf8.contains(byte)
    }
}

extension Constraint.Subject {
    /// The subject that a key names; the fixed words are read without regard to case, names of labels with it.
    public init?(_ key: String) {
        switch folded(key) {
        case "node.id": self = .nodeID
        case "node.hostname": self = .hostname
        case "node.role": self = .role
        case "node.platform.os": self = .operatingSystem
        case "node.platform.arch": self = .architecture
        case let text where text.hasPrefix("node.labels.") && text.utf8.count > 12:
            self = .nodeLabel(String(key.dropFirst(12)))
        case let text where text.hasPrefix("engine.labels.") && text.utf8.count > 14:
            self = .engineLabel(String(key.dropFirst(14)))
        default: return nil
        }
    }

    /// The node's value; empty for a label that it lacks.
    public func value(on node: NodeTraits) -> String {
        switch self {
        case .nodeID: node.id
        case .hostname: node.hostname
        case .role: node.role.rawValue
        case .operatingSystem: node.platform.os ?? ""
        case .architecture: node.platform.architecture ?? ""
        case .nodeLabel(let name): node.labels[name] ?? ""
        case .engineLabel(let name): node.engineLabels[name] ?? ""
        }
    }
}

/// ASCII letters in lower case.
func folded(_ text: String) -> String {
    guard text.utf8.contains(where: { $0 >= 0x41 && $0 <= 0x5A }) else { return text }
    return String(decoding: text.utf8.map { $0 >= 0x41 && $0 <= 0x5A ? $0 | 0x20 : $0 }, as: UTF8.self)
}

extension Glob {
    /// Whether a pattern of `init(lenient:)` matches the bytes of a text.
    func matches(_ text: String) -> Bool { matches(text.utf8.map(UInt32.init)) }
}
