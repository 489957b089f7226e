import Model
import Platform

/// The usual arguments of Traefik's `HostRegexp`, in the syntax of its versions 2 and 3: all hosts, all names below a domain, and a
/// host with or without one more label.
enum HostPattern {
    /// The expressions that stand for any label.
    private static let labels = [".+", ".*", "[^.]+", #"[^\.]+"#, #"\w+"#, #"[\w-]+"#]

    /// The hosts of the routes for an expression.
    static func hosts(matching expression: String) throws(RouteMistake) -> [RouteHost] {
        var text = expression.after(bytes: "^") ?? expression[...]
        if text.hasSuffix("$") { text = text.dropLast() }
        // Version 2 has `{NAME:EXPRESSION}` or `{NAME}` in plain text.
        if let (variable, rest) = text.after(bytes: "{")?.cut(byte: "}"), let rest {
            text = (variable.cut(byte: ":").after ?? "[^.]+") + rest
        }
        if [".+", ".*"].contains(text) { return [.any] }
        var names = [text]
        if let (label, rest) = text.after(bytes: "(")?.cut(byte: ")"), let rest {
            let domain = rest.after(bytes: "?")
            names =
                (label.after(bytes: "?:") ?? label).split(byte: "|").map { $0 + (domain ?? rest) }
                + [domain].compactMap(\.self)
        }
        let hosts = names.compactMap(host)
        guard hosts.count == names.count, !hosts.isEmpty else {
            throw RouteMistake(expression, mustBe: #"a pattern such as ^.+\.example\.com$ or ^(www\.)?example\.com$"#)
        }
        return hosts
    }

    private static func host(_ pattern: Substring) -> RouteHost? {
        var rest = labels.lazy.compactMap { pattern.after(bytes: $0) }.first
        if let (range, after) = pattern.after(bytes: "[")?.cut(bytes: "]+"), range.cut(bytes: "a-z").after != nil,
            !range.hasPrefix("^")
        {
            rest = after
        }
        let plain = String(rest ?? pattern).replacing(#"\."#, with: ".").replacing(#"\-"#, with: "-")
        guard !plain.contains(byte: "*"), rest == nil || plain.hasPrefix(".") else { return nil }
        return RouteHost(rest == nil ? plain : "*" + plain)
    }
}
