import ControlAPI
import Model
import Platform

/// Searches the kept logs of several nodes side by side, and merges their answers by time. It holds one part of each answer.
struct LogSearcher: Sendable {
    /// The most nodes of one search.
    static let nodeLimit = 250

    private let api: ClusterAPI
    private let search: LogSearch
    private let nodes: [Node]

    init(_ api: ClusterAPI, _ search: LogSearch, on nodes: [Node]) {
        self.api = api
        self.search = search
        self.nodes = nodes
    }

    /// All lines at once, for a search with a limit.
    func collect() async -> (lines: [FoundLine], warnings: [String]) {
        var lines: [FoundLine] = []
        let warnings = try? await run { lines += $0 }
        return (lines, warnings ?? ["the search was cancelled"])
    }

    /// The hits in each of the search's steps.
    func count() async -> (counts: [Int], warnings: [String]) {
        let answers = await ask()
        var counts = Array(repeating: 0, count: search.steps ?? 0)
        for answer in answers {
            while answer.reached != nil { await answer.advance() }
            for (index, count) in zip(counts.indices, answer.counts) { counts[index] &+= count }
        }
        return (counts, warnings(of: answers))
    }

    /// Passes on lines as soon as no node can have an earlier one.
    ///
    /// - Returns: the nodes that did not answer, or not completely, each with the reason.
    func run(_ take: ([FoundLine]) async throws -> Void) async throws -> [String] {
        let answers = await ask()
        var (due, hits, trailing) = ([FoundLine](), 0, 0)
        while let next = earliest(of: answers) {
            guard let line = next.lines.popFirst() else {
                if !due.isEmpty { try await take(due) }
                due = []
                try Task.checkCancellation()
                await next.advance()
                continue
            }
            if hits == search.limit {
                guard line.isContext == true, trailing < search.context else { break }
                trailing += 1
            }
            due.append(line)
            if line.isContext != true { hits += 1 }
            if hits == search.limit, trailing == search.context { break }
        }
        if !due.isEmpty { try await take(due) }
        return warnings(of: answers)
    }

    private func ask() async -> [NodeSearch] {
        await withTaskGroup(of: NodeSearch.self) { group in
            for node in nodes.prefix(Self.nodeLimit) { group.addTask { await NodeSearch(search, on: node, api) } }
            return await group.reduce(into: []) { $0.append($1) }.sorted { $0.name < $1.name }
        }
    }

    /// The answer whose next line, or whose position if it has no line, comes first; nil when all have ended.
    private func earliest(of answers: [NodeSearch]) -> NodeSearch? {
        var first: (answer: NodeSearch, time: Timestamp)?
        for answer in answers {
            guard let time = answer.lines.first?.time ?? answer.reached else { continue }
            if first.map({ search.isReversed ? time > $0.time : time < $0.time }) ?? true { first = (answer, time) }
        }
        return first?.answer
    }

    private func warnings(of answers: [NodeSearch]) -> [String] {
        let rest = nodes.count - answers.count
        return answers.compactMap(\.warning)
            + (rest > 0 ? ["\(rest) nodes were not searched: a search asks at most \(Self.nodeLimit)"] : [])
    }
}
