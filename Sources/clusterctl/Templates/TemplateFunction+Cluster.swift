import GoTemplate
import Platform

extension TemplateFunction {
    /// Functions that read the cluster, by the names and arguments of consul-template.
    static let clusterFunctions: [String: TemplateFunction] = [
        "key": TemplateFunction(1...1, "a key", reading: TemplateReads.self) {
            (arguments, reads) throws(TemplateProblem) -> TemplateValue in
            let key = try arguments[0].text()
            guard let value = reads.value(of: .key(key)) else { return .text("") }
            // Rendered only once it exists.
            if value == .null { reads.require(key) }
            return value
        },
        "keyOrDefault": TemplateFunction(2...2, "a key and a value", reading: TemplateReads.self) {
            (arguments, reads) throws(TemplateProblem) -> TemplateValue in
            guard let value = reads.value(of: .key(try arguments[0].text())), value != .null else {
                return arguments[1]
            }
            return value
        },
        "keyExists": TemplateFunction(1...1, "a key", reading: TemplateReads.self) {
            (arguments, reads) throws(TemplateProblem) -> TemplateValue in
            .truth((reads.value(of: .key(try arguments[0].text())) ?? .null) != .null)
        },
        "ls": TemplateFunction(1...1, "the beginning of keys", reading: TemplateReads.self) {
            (arguments, reads) throws(TemplateProblem) -> TemplateValue in
            guard case .list(let entries) = reads.value(of: .keys(try folder(arguments[0]))) else { return .list([]) }
            return .list(
                entries.filter { entry in
                    guard case .record(let fields) = entry, case .text(let name)? = fields["Key"] else { return false }
                    return !name.contains(byte: "/")
                })
        },
        "tree": TemplateFunction(1...1, "the beginning of keys", reading: TemplateReads.self) {
            (arguments, reads) throws(TemplateProblem) -> TemplateValue in
            reads.value(of: .keys(try folder(arguments[0]))) ?? .list([])
        },
        "service": TemplateFunction(1...2, "the name of a service", reading: TemplateReads.self) {
            (arguments, reads) throws(TemplateProblem) -> TemplateValue in
            let filter = try arguments.count > 1 ? "|" + arguments[1].text() : ""
            let (source, states) = try service(try arguments[0].text() + filter)
            guard case .list(let instances) = reads.value(of: source) else { return .list([]) }
            guard let states else { return .list(instances) }
            return .list(
                instances.filter { instance in
                    guard case .record(let fields) = instance, case .text(let state)? = fields["Status"] else {
                        return false
                    }
                    return states.contains(state)
                })
        },
        "services": TemplateFunction(0...0, "no argument", reading: TemplateReads.self) { (_, reads) in
            reads.value(of: .services) ?? .list([])
        },
        "nodes": TemplateFunction(0...0, "no argument", reading: TemplateReads.self) { (_, reads) in
            reads.value(of: .nodes) ?? .list([])
        },
        "env": TemplateFunction(1...1, "the name of a variable", reading: TemplateReads.self) {
            (arguments, reads) throws(TemplateProblem) -> TemplateValue in
            .text(reads.environment[try arguments[0].text()] ?? "")
        },
    ]

    /// Keys below a folder, whether or not its slash is written.
    private static func folder(_ value: TemplateValue) throws(TemplateProblem) -> String {
        let path = try value.text()
        return path.isEmpty || path.utf8.last == UInt8(ascii: "/") ? path : path + "/"
    }

    /// `TAG.NAME@DATACENTER|STATE,STATE`; only healthy instances without states.
    static func service(_ text: String) throws(TemplateProblem) -> (TemplateSource, states: Set<String>?) {
        let (query, filter) = text.cut(byte: "|")
        let (path, datacenter) = query.cut(byte: "@")
        var (name, tag) = (path, Substring?.none)
        if let dot = path.lastIndex(byte: ".") { (tag, name) = (path[..<dot], path[path.utf8.index(after: dot)...]) }
        guard !name.isEmpty, !path.contains(byte: "~"), datacenter?.contains(byte: "~") != true else {
            throw TemplateProblem(
                "a service is written TAG.NAME@DATACENTER|STATE, where only NAME is needed, not '\(text)'")
        }
        var states: Set<String>?
        if let filter {
            let known = ServiceInstance.Status.allCases.map(\.rawValue)
            let words = filter.split(byte: ",").map { String($0).trimmed }
            guard !words.isEmpty, words == ["any"] || words.allSatisfy(known.contains) else {
                throw TemplateProblem("the state of a service is any, passing, warning or critical, not '\(filter)'")
            }
            states = Set(words == ["any"] ? known : words)
        }
        let source = TemplateSource.service(
            String(name), tag: tag.map(String.init), datacenter: datacenter.map(String.init), isPassing: states == nil)
        return (source, states)
    }
}

extension TemplateDialect {
    /// A file for `clusterctl template`, as in consul-template. It can read keys and services.
    static let file = TemplateDialect(
        functions: TemplateFunction.valueFunctions.merging(TemplateFunction.clusterFunctions) { $1 },
        outputBytes: TextTemplate.Limits.output, work: nil)
}
