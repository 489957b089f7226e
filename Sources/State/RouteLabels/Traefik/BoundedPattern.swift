import Model
import Platform

/// Turns a regular expression of Traefik into one that may run in the proxy, which all routes share.
///
/// Traefik's engine takes linear time, and HAProxy's backtracks. So an expression may repeat only single characters, and may have only
/// so many repetitions and choices that its work on a path of `Rewrite.textBytes` stays small.
struct BoundedPattern {
    private enum Limits {
        static let bytes = 512
        /// Repetitions that something follows. A missing `^` counts as one.
        static let repetitions = 2
        /// Each `|` and `?`.
        static let choices = 5
        /// HAProxy has nine, and two are taken by the text before and after the match.
        static let groups = 7
    }

    private var rest: ArraySlice<UInt8>
    private var repetitions = 0
    private var choices = 0
    private var groups = 0
    private var depth = 0
    private var isAnchored: Bool

    private init(rest: ArraySlice<UInt8>, isAnchored: Bool) {
        self.rest = rest
        self.isAnchored = isAnchored
    }

    /// The rule that replaces the first match of the expression.
    ///
    /// - Parameter replacement: in Go's syntax, with `$1` or `${1}` for a group.
    static func rewrite(_ expression: String, to replacement: String, status: Int? = nil) throws(RouteMistake)
        -> RouteOptions.Rewrite
    {
        let leading = expression.utf8.prefix { $0 == UInt8(ascii: "(") }.count
        var pattern = BoundedPattern(
            rest: Array(expression.utf8)[...], isAnchored: expression.dropFirst(leading).hasPrefix("^"))
        guard (1...Limits.bytes).contains(expression.utf8.count),
            expression.utf8.allSatisfy({ (0x21...0x7E).contains($0) }),
            pattern.read(leadingGroups: leading)
        else {
            throw RouteMistake(
                expression,
                mustBe:
                    "an expression without counts, flags and repeated groups, and with at most two repetitions before its end"
            )
        }
        return RouteOptions.Rewrite(
            pattern: "^(\(pattern.isAnchored ? "" : ".*?"))(?:\(expression))(.*)$",
            replacement: "\\1\(try converted(replacement, groups: pattern.groups))\\\(pattern.groups + 2)",
            status: status)
    }

    /// False if the expression is not within the limits.
    private mutating func read(leadingGroups: Int) -> Bool {
        while let byte = rest.popFirst() {
            switch Unicode.Scalar(byte) {
            case "(":
                depth += 1
                if rest.starts(with: "?:".utf8) { rest = rest.dropFirst(2) } else { groups += 1 }
            case ")":
                depth -= 1
                guard depth >= 0 else { return false }
                if take("?") { choices += 1 }
            case "|":
                choices += 1
                if depth <= leadingGroups { isAnchored = false }
            case "^", "$": break
            case "*", "+", "?", "{", "}": return false
            default:
                guard readCharacter(beginningWith: byte) else { return false }
                if take("?") {
                    choices += 1
                } else if take("*") || take("+") {
                    // Nothing can fail after a repetition at the end. Before `$`, that holds only for a dot, which takes all the rest.
                    let ending = byte == UInt8(ascii: ".") ? ")$" : ")"
                    let isFinal = !take("?") && rest.allSatisfy(ending.utf8.contains)
                    if !isFinal { repetitions += 1 }
                }
            }
        }
        return depth == 0 && groups <= Limits.groups && choices <= Limits.choices
            && repetitions + (isAnchored ? 0 : 1) <= Limits.repetitions
    }

    /// Reads the rest of an escape or a class. Other escapes than these mean different things to the two engines.
    private mutating func readCharacter(beginningWith byte: UInt8) -> Bool {
        if byte == UInt8(ascii: "\\") {
            return rest.popFirst().map { !$0.isAlphanumeric || "dDwWsS".utf8.contains($0) } ?? false
        }
        guard byte == UInt8(ascii: "[") else { return true }
        _ = take("^")
        while let next = rest.popFirst(), next != UInt8(ascii: "["), next != UInt8(ascii: "]"),
            readCharacter(beginningWith: next)
        {
            if take("]") { return true }
        }
        return false
    }

    private mutating func take(_ mark: Unicode.Scalar) -> Bool {
        guard rest.first == UInt8(ascii: mark) else { return false }
        rest = rest.dropFirst()
        return true
    }

    /// The replacement with `\2` for the user's first group.
    private static func converted(_ replacement: String, groups: Int) throws(RouteMistake) -> String {
        let wrong = RouteMistake(replacement, mustBe: "a replacement in ASCII whose groups are written as ${1}")
        guard replacement.utf8.count <= Limits.bytes, replacement.utf8.allSatisfy({ (0x21...0x7E).contains($0) }),
            !replacement.contains(byte: "\\")
        else { throw wrong }
        let pieces = replacement.split(byte: "$", omittingEmptySubsequences: false)
        var result = String(pieces[0])
        for piece in pieces.dropFirst() {
            let name =
                piece.after(bytes: "{")?.cut(byte: "}").before
                ?? piece.prefix { $0.isLetter || $0.isNumber || $0 == "_" }
            guard let number = Int(name), number >= 1 else { throw wrong }
            result +=
                (number <= groups ? "\\\(number + 1)" : "")
                + piece.dropFirst(name.count + (piece.hasPrefix("{") ? 2 : 0))
        }
        return result
    }
}
