package import Model
import Platform

/// A stack's connection to a provider, such as a database: its services join the provider's network and get secret variables.
///
/// A stack keeps its connections in a variable. So they can precede its first deployment, return with the other variables when a release
/// fails, and do not reach previews.
package struct StackConnection: Codable, Sendable, Equatable {
    /// The variable with a JSON array of the connections.
    package static let listVariable = "MARTLET_CONNECTIONS"

    /// The connected stack. Another stack that gets a copy of the variable is not connected.
    package var client: String
    package var provider: String
    /// The name of the provider's network.
    package var network = ""
    /// The name of the client's database, or of whatever the provider creates for it.
    package var name: String
    /// The main variable, which identifies the connection in its stack; nil if it only joins the network.
    package var variable: String?
    /// The names of all variables that it has set; sorted.
    package var variables: [String] = []
    /// The services that get it, as the files name them. Nil for those that use one of its variables, or all if none does.
    package var services: [String]?
    /// The services that get it only if `services` names them, such as the source of an import.
    package var excluded: [String]?
    /// The current values of `variables`. They are stored as secret variables of their own.
    package var values: [String: String] = [:]

    package init(client: String, provider: String, name: String, variable: String?) {
        self.client = client
        self.provider = provider
        self.name = name
        self.variable = variable
    }

    /// The parts of the main variable's URL, such as `DATABASE_HOST`. Compose files can read them; no service gets them by itself.
    ///
    /// A URL without a password has none, because its secret may be in any part. Neither has one with escapes.
    package var parts: [String: String] {
        guard let url = values[variable ?? ""], !url.contains(byte: "%") else { return [:] }
        let address = ConnectionAddress(url)
        guard !address.password.isEmpty else { return [:] }
        let all = [
            partName("HOST"): address.host, partName("PORT"): address.port, partName("NAME"): address.name,
            partName("USER"): address.user, partName("PASSWORD"): address.password,
        ]
        return all.filter { !$0.value.isEmpty && values[$0.key] == nil }
    }

    /// The variable for a part: `DATABASE_HOST` for `HOST` of `DATABASE_URL`.
    package func partName(_ part: String) -> String {
        let main = variable ?? ""
        return "\(main.hasSuffix("_URL") ? String(main.dropLast("_URL".count)) : main)_\(part)"
    }

    /// The values that have a password. The other parts are too short to be recognized within a text.
    package var secrets: [String] { values.values + [parts[partName("PASSWORD")]].compactMap(\.self) }

    /// `values` and `parts` as variables of the stack.
    package var storedVariables: [String: StackSettings.Variable] {
        values.merging(parts) { own, _ in own }.mapValues { [secrets] value in
            var variable = StackSettings.Variable(value, isSecret: secrets.contains(value))
            variable.asVariable = variable.isSecret ? true : nil
            return variable
        }
    }

    /// The names of `variables` and `parts`; sorted.
    package var storedNames: [String] { (variables + parts.keys).sorted() }

    /// The connections of a stack, with their values. A preview has none.
    package static func all(in settings: StackSettings) throws(ComposeError) -> [StackConnection] {
        guard settings.preview == nil, let text = settings.variables[listVariable]?.value else { return [] }
        guard let stored = try? JSON.decode([StackConnection].self, from: Array(text.utf8)) else {
            throw ComposeError(
                "the variable \(listVariable) is invalid. Remove it with 'clusterctl stack env unset \(settings.id) \(listVariable)', "
                    + "and run 'clusterctl app connect' again", at: nil)
        }
        return stored.filter { $0.client == settings.id }.map { entry in
            var connection = entry
            for name in entry.variables {
                if let value = settings.variables[name]?.value, !value.isEmpty { connection.values[name] = value }
            }
            return connection
        }
    }

    /// The value of `listVariable`.
    package static func text(of connections: [StackConnection]) throws -> String {
        String(decoding: try JSON.encode(connections), as: UTF8.self)
    }

    /// Gives the services the variables and the network. They get no aliases there, which could clash with those of other stacks.
    ///
    /// - Returns: whether a service has joined the network.
    func apply(to all: inout [StackService]) -> Bool {
        let eligible = all.filter { services?.contains($0.key) ?? (excluded?.contains($0.key) != true) }
        let users = eligible.filter { isUsed(by: $0.spec) }
        let chosen = Set((services != nil || users.isEmpty ? eligible : users).map(\.name))
        let mains = { (spec: ServiceSpec) -> [String] in spec.group?.mainNames(spec.labels) ?? [] }
        // The members of a group use the networks of their main service.
        let joining = chosen.union(all.filter { chosen.contains($0.name) }.flatMap { mains($0.spec) })
        var hasJoined = false
        for index in all.indices {
            var spec = all[index].spec
            if chosen.contains(all[index].name) || mains(spec).contains(where: chosen.contains) {
                setValues(in: &spec)
            }
            let targets = spec.attachedNetworks.map(\.target)
            if joining.contains(all[index].name), spec.group == nil,
                !targets.contains(where: NetworkAttachmentConfig.predefined.contains)
            {
                if !targets.contains(network) {
                    spec.taskTemplate.networks = spec.attachedNetworks + [NetworkAttachmentConfig(target: network)]
                }
                hasJoined = true
            }
            all[index].spec = spec
        }
        return hasJoined
    }

    /// Whether a service has one of the variables, or the password or the host under another name.
    private func isUsed(by spec: ServiceSpec) -> Bool {
        let container = spec.taskTemplate.containerSpec
        let secrets: [String] = (container?.secrets ?? []).compactMap(\.file?.variable)
        return (secrets + (container?.env ?? [])).contains { entry in
            variables.contains(String(entry.cut(byte: "=").before)) || hasValue(entry)
        }
    }

    private func hasValue(_ entry: String) -> Bool {
        secrets.contains { entry.cut(bytes: $0).after != nil }
            || parts[partName("HOST")].map { ConnectionAddress.isNamed([$0], in: entry) } == true
    }

    private func setValues(in spec: inout ServiceSpec) {
        guard !values.isEmpty else { return }
        let entries = values.sorted { $0.key < $1.key }
        let others = (spec.taskTemplate.containerSpec?.env ?? []).filter {
            values[String($0.cut(byte: "=").before)] == nil
        }
        spec.taskTemplate.containerSpec?.env = others + entries.map { "\($0.key)=\($0.value)" }
        let earlier: [String] = [spec.labels?[Label.connections.name]].compactMap(\.self)
        let renamed = others.filter(hasValue).map { String($0.cut(byte: "=").before) }
        let listed: [String] = earlier + (entries.map(\.key) + renamed).map { "\(provider):\($0)" }
        spec.labels?[Label.connections.name] = listed.joined(separator: ",")
    }

    enum CodingKeys: String, CodingKey {
        case client = "Client"
        case provider = "Provider"
        case network = "Network"
        case name = "Name"
        case variable = "Variable"
        case variables = "Variables"
        case services = "Services"
        case excluded = "Excluded"
    }
}
