import ControlAPI
import HTTP
import LogStore
import Model
import Planning
import Platform

extension LogSearch {
    private static let fieldLimit = 20

    /// The search that the query of a request describes, within the rights of its caller.
    ///
    /// - Throws: `HTTPError` 400 that names the wrong parameter.
    init(_ query: HTTPQuery, as view: AccessView) throws {
        self.init()
        policy = view.policy
        text = query["text"] ?? ""
        isRegex = query.flag("regex")
        ignoresCase = query.flag("ignore-case")
        do { _ = try TextPattern(of: self) } catch { throw HTTPError(.badRequest, "\(error)") }
        stack = query["stack"]
        // A removed service is known only to the nodes, by its name or its whole ID.
        services = query.values(of: "service").flatMap { reference in
            let names = [reference] + (query["stack"].map { ["\($0)_\(reference)"] } ?? [])
            return names + names.compactMap { try? view.find(Service.self, $0).id }
        }
        // The beginning of an ID, also within a name as the results show it: `web.1.k4k6ymtcne9y@host1`.
        taskID = query["task"].map { String($0.cut(byte: "@").before.split(byte: ".").last ?? "") }
        since = try LogAnswer.instant(query["since"], "since")
        until = try LogAnswer.instant(query["until"], "until")
        if let since, let until, until < since { throw HTTPError(.badRequest, "'until' is before 'since'") }
        context = try Self.number("context", in: 0...Self.contextLimit, query) ?? 0
        limit = try Self.number("limit", in: 1...1_000_000_000, query)
        isReversed = query.flag("reverse")
        for field in query.values(of: "field") {
            let (name, value) = field.cut(byte: "=")
            guard let value, !name.isEmpty, fields.count < Self.fieldLimit,
                fields.updateValue(String(value), forKey: String(name)) == nil
            else {
                throw HTTPError(
                    .badRequest,
                    "give up to \(Self.fieldLimit) fields as NAME=VALUE, each name once, not '\(field.prefix(60))'")
            }
        }
        try readRouteParameters(query)
    }

    private mutating func readRouteParameters(_ query: HTTPQuery) throws {
        let kind = query["of"] ?? "tasks"
        guard ["tasks", "routes"].contains(kind) else {
            throw HTTPError(.badRequest, "'of' must be tasks or routes, not '\(kind.prefix(60))'")
        }
        isOfRoutes = kind == "routes"
        if let name = (isOfRoutes ? ["field", "task"] : ["host", "status", "slower"]).first(where: query.contains) {
            throw HTTPError(.badRequest, "'\(name)' does not apply to the logs of \(kind)")
        }
        host = query["host"]?.lowercased()
        slowerThan = try Self.number("slower", in: 0...1_000_000_000, query).map(Int64.init)
        guard let status = query["status"]?.lowercased() else { return }
        guard let low = Int(status.replacing("x", with: "0")), let high = Int(status.replacing("x", with: "9")),
            (100...599).contains(low),
            low == high || status.hasSuffix("xx")
        else {
            throw HTTPError(
                .badRequest, "'status' must be a status such as 502, or a class such as 5xx, not '\(status.prefix(60))'"
            )
        }
        statuses = low...high
    }

    static func number(_ name: String, in range: ClosedRange<Int>, _ query: HTTPQuery) throws -> Int? {
        guard let number = try query.integer(name) else { return nil }
        guard range.contains(number) else {
            throw HTTPError(.badRequest, "'\(name)' must be from \(range.lowerBound) to \(range.upperBound)")
        }
        return number
    }
}
