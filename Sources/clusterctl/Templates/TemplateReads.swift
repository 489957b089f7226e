import GoTemplate

/// Keys and services that a template has read, and those that it still lacks.
final class TemplateReads: TemplateContext {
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

extension TextTemplate {
    enum Limits {
        static let source = 4 << 20
        static let output = 64 << 20
    }

    /// Renders a file of `clusterctl template`. Returns nil while some of the data that it reads is missing.
    func render(_ reads: TemplateReads) throws(TemplateMistake) -> String? {
        do {
            let text = try render(dot: .null, in: reads)
            return reads.isComplete ? text : nil
        } catch {
            // A value may be wrong only because its source has not been read yet.
            if reads.isComplete { throw error }
            return nil
        }
    }
}
