import APIClient
import Model
import Platform

/// A name that a command has not found, and that may be the name of a service or a stack instead.
struct MistakenName {
    enum Kind { case container, service, stack }

    private static let shownServices = 3

    let name: String
    /// The kind of object that the command has looked for.
    let kind: Kind
    /// The words of the command.
    let path: [String]

    /// Replaces the hint of a failure that is about such a name.
    static func explaining(_ failure: Failure, of path: [String], _ session: Session) async -> Failure {
        let patterns: [(Kind, Regex<(Substring, Substring)>)] = [
            (.container, #/No such container: (\S+)/#), (.service, #/service (\S+) not found/#),
            (.stack, #/(?:stack not found:|there is no stack) ([\w\/-]+)(?:\. .*)?/#),
        ]
        var failure = failure
        for (kind, pattern) in patterns {
            guard let name = failure.message.wholeMatch(of: pattern)?.1,
                let services = try? await session.engine.fetch([Service].self, ["services"])
            else { continue }
            failure.hint = Self(name: String(name), kind: kind, path: path).hint(services.map(\.spec)) ?? failure.hint
        }
        return failure
    }

    /// Says what has the name, and which command takes it; nil if nothing has it.
    func hint(_ services: [ServiceSpec]) -> String? {
        let verb = path.count == 1 || ["container", "service", "stack"].contains(path[0]) ? path.last ?? "" : ""
        let takesServices = ["logs", "restart", "stop", "start"].contains(verb)
        let isShared = ["logs", "restart", "rm", "ps", "rollback"].contains(verb)
        if kind != .stack, services.contains(where: { $0.stack == name }) {
            if takesServices || isShared { return "\(name) is a stack. Run 'clusterctl stack \(verb) \(name)'." }
            let (parts, list) = kind == .container ? ("tasks", "ps") : ("services", "services")
            return "\(name) is a stack. Name one of its \(parts), which 'clusterctl stack \(list) \(name)' lists."
        }
        let exact = services.filter { $0.name == ServiceSpelling(name).unqualified }
        // kubectl writes deployment/web.
        let key = String(name.cut(byte: "/").after ?? name[...])
        let lines = (exact.isEmpty ? services.filter { $0.nameInStack == key } : exact).map {
            spec -> String in
            let service = spec.name ?? ""
            let fact = "\(service) is a service\(spec.stack.map { " of the stack \($0)" } ?? "")."
            if let stack = spec.stack, takesServices {
                return "\(fact) Run 'clusterctl stack \(verb) \(stack) \(spec.nameInStack)'."
            }
            if ["exec", "port-forward"].contains(verb) { return "\(fact) Use that name." }
            if isShared || verb == "inspect" { return "\(fact) Run 'clusterctl service \(verb) \(service)'." }
            if takesServices, spec.mode?.global == nil, !spec.isJob {
                return "\(fact) Run 'clusterctl service scale \(service)=\(verb == "stop" ? "0" : "N")'."
            }
            return kind == .container
                ? "\(fact) Name one of its tasks, which 'clusterctl service ps \(service)' lists." : fact
        }
        return lines.isEmpty ? nil : lines.sorted().prefix(Self.shownServices).joined(separator: "\n")
    }
}
