import Model
import Platform

/// Reads the rule of a router: `Host`, `HostRegexp`, `HostSNI`, `Path` and `PathPrefix`, joined by `&&`, `||` and parentheses.
struct TraefikRule {
    private enum Limits {
        static let bytes = 16 << 10
        static let depth = 16
    }

    /// Conditions that hold together.
    private struct Alternative {
        var host: RouteHost?
        var path: (text: String, match: WebRoute.Match)?
    }

    private var rest: ArraySlice<UInt8>

    /// One route for each alternative of the rule.
    static func routes(of text: String) throws(RouteMistake) -> [WebRoute] {
        guard text.utf8.count <= Limits.bytes else { throw RouteMistake("its rule is too long") }
        var rule = TraefikRule(rest: Array(text.utf8)[...])
        let alternatives = try rule.either(depth: 0)
        rule.skipSpace()
        guard rule.rest.isEmpty else { throw rule.unexpected }
        return alternatives.map { alternative in
            var route = WebRoute(host: alternative.host ?? .any, path: alternative.path?.text ?? "")
            route.match = alternative.path?.match ?? .segments
            return route
        }
    }

    private mutating func either(depth: Int) throws(RouteMistake) -> [Alternative] {
        guard depth < Limits.depth else { throw RouteMistake("its rule has too many parentheses") }
        var all = try both(depth: depth)
        while take("||") { all = try Self.limited(all + both(depth: depth)) }
        return all
    }

    private mutating func both(depth: Int) throws(RouteMistake) -> [Alternative] {
        var all = try term(depth: depth)
        while take("&&") {
            let others = try term(depth: depth)
            var joined: [Alternative] = []
            for left in all {
                for right in others {
                    guard left.host == nil || right.host == nil, left.path == nil || right.path == nil else {
                        throw RouteMistake("its rule requires two hosts or two paths at once")
                    }
                    joined.append(Alternative(host: left.host ?? right.host, path: left.path ?? right.path))
                }
            }
            all = try Self.limited(joined)
        }
        return all
    }

    private mutating func term(depth: Int) throws(RouteMistake) -> [Alternative] {
        if take("(") {
            let inner = try either(depth: depth + 1)
            guard take(")") else { throw unexpected }
            return inner
        }
        let name = String(decoding: rest.prefix(while: \.isLetter), as: UTF8.self)
        guard ["Host", "HostRegexp", "HostSNI", "Path", "PathPrefix"].contains(name) else {
            throw name.isEmpty
                ? unexpected : RouteMistake("its rule uses \(RouteMistake.shown(name)), which is not supported")
        }
        guard take(name), take("(") else { throw unexpected }
        var all: [Alternative] = []
        repeat { all = try Self.limited(all + Self.alternatives(name, argument())) } while take(",")
        guard take(")") else { throw unexpected }
        return all
    }

    private static func alternatives(_ matcher: String, _ text: String) throws(RouteMistake) -> [Alternative] {
        switch matcher {
        case "Path": [Alternative(path: (try RouteValue.path(text), .exact))]
        case "PathPrefix":
            [Alternative(path: (try RouteValue.segments(text), text.hasSuffix("/") ? .segments : .prefix))]
        case "HostRegexp": try HostPattern.hosts(matching: text).map { Alternative(host: $0) }
        default: [Alternative(host: try RouteValue.host(text))]
        }
    }

    private mutating func argument() throws(RouteMistake) -> String {
        skipSpace()
        guard let quote = rest.first, "`\"".utf8.contains(quote), let end = rest.dropFirst().firstIndex(of: quote)
        else {
            throw unexpected
        }
        defer { rest = rest[(end + 1)...] }
        return String(decoding: rest[(rest.startIndex + 1)..<end], as: UTF8.self)
    }

    private static func limited(_ all: [Alternative]) throws(RouteMistake) -> [Alternative] {
        guard all.count <= RouteSet.limit else { throw RouteMistake("its rule has too many alternatives") }
        return all
    }

    private mutating func take(_ token: String) -> Bool {
        skipSpace()
        guard rest.starts(with: token.utf8) else { return false }
        rest = rest.dropFirst(token.utf8.count)
        return true
    }

    private mutating func skipSpace() { rest = rest.drop { $0 <= 0x20 } }

    private var unexpected: RouteMistake {
        let text = RouteMistake.shown(String(decoding: rest.prefix(20), as: UTF8.self))
        return RouteMistake(rest.isEmpty ? "its rule is incomplete" : "its rule is not supported from '\(text)' on")
    }
}
