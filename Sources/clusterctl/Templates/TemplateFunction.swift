/// A function that templates can call.
struct TemplateFunction: Sendable {
    typealias Body = @Sendable ([TemplateValue], TemplateReads) throws(TemplateProblem) -> TemplateValue

    /// How many it takes.
    var arguments: ClosedRange<Int>
    /// For messages: `a key`, `two numbers`.
    var usage: String
    /// Whether its arguments are the members of a row's object, where the row has columns of the same names.
    var prefersMembers: Bool
    var body: Body

    init(_ arguments: ClosedRange<Int>, _ usage: String, prefersMembers: Bool = false, _ body: @escaping Body) {
        self.arguments = arguments
        self.usage = usage
        self.prefersMembers = prefersMembers
        self.body = body
    }
}

/// Keys and services that a template has read, and those that it still lacks.
final class TemplateReads {
    private let known: [TemplateSource: TemplateValue]
    let environment: [String: String]
    private(set) var used: Set<TemplateSource> = []
    /// Keys that a template needs and that do not exist.
    private(set) var missingKeys: Set<String> = []

    init(_ known: [TemplateSource: TemplateValue], environment: [String: String]) {
        self.known = known
        self.environment = environment
    }

    var isComplete: Bool { missingKeys.isEmpty && used.allSatisfy { known[$0] != nil } }

    /// - Returns: nil if it has to be fetched first.
    func value(of source: TemplateSource) -> TemplateValue? {
        used.insert(source)
        return known[source]
    }

    func require(_ key: String) { missingKeys.insert(key) }
}
