import Platform

/// The labels that give a service's tasks the Consul HTTP API, and the variables that these tasks get.
public enum DiscoveryLabel {
    /// The labels that grant more than the default. Each lists names, separated by commas. A final `*` stands for any text.
    public static let grants: [(label: String, access: AccessPolicy.Access, part: AccessPolicy.Part?)] = [
        (Label.readKeys.name, .read, nil), (Label.writeKeys.name, .write, nil),
        (Label.readServices.name, .read, .service), (Label.writeServices.name, .write, .service),
    ]

    /// The port on 127.0.0.1 in the sandbox. It is Consul's, so that clients which ignore the variables find it too.
    public static let port: UInt16 = 8500
    public static let addressVariable = "CONSUL_HTTP_ADDR"
    public static let tokenVariable = "CONSUL_HTTP_TOKEN"
    /// Its value is `KeyOwner.prefix`.
    public static let prefixVariable = "MARTLET_KEY_PREFIX"

    /// Whether a label is `Label.discovery`, or begins with it and a dot.
    public static func isOne(_ key: String) -> Bool {
        key == Label.discovery.name || key.hasPrefix(bytes: "\(Label.discovery).")
    }

    /// The rules that these labels add to the default. A key that ends with a slash is a prefix too.
    public static func rules(in labels: [String: String]?) -> [AccessPolicy.Rule] {
        grants.flatMap { label, access, part in
            (labels?[label] ?? "").split(byte: ",").flatMap(\.words).map { word -> AccessPolicy.Rule in
                var rule = AccessPolicy.Rule(kind: part?.kind ?? .key, access: access, part: part)
                switch word.utf8.last {
                case UInt8(ascii: "*"): rule.prefix = String(decoding: word.utf8.dropLast(), as: UTF8.self)
                case UInt8(ascii: "/") where part == nil: rule.prefix = String(word)
                default: rule.key = String(word)
                }
                return rule
            }
        }
    }
}

extension ServiceSpec {
    /// Whether its tasks get the Consul HTTP API.
    public var usesDiscovery: Bool { labels?[Label.discovery.name] == "true" }

    /// The owner of its tasks' keys, whether or not it `usesDiscovery`.
    public var keyOwner: KeyOwner? { KeyOwner(stack: stack, service: name ?? "") }

    /// Copies the discovery labels to the container of a task and sets its variables, so that changing them replaces the tasks.
    package func addDiscovery(to task: inout TaskSpec) {
        guard usesDiscovery, let owner = keyOwner, var container = task.containerSpec else { return }
        let own = (container.labels ?? [:]).filter { !DiscoveryLabel.isOne($0.key) }
        container.labels = own.merging((labels ?? [:]).filter { DiscoveryLabel.isOne($0.key) }) { $1 }
        let variables = [
            (DiscoveryLabel.addressVariable, "127.0.0.1:\(DiscoveryLabel.port)"),
            (DiscoveryLabel.prefixVariable, owner.prefix),
        ]
        let others = (container.env ?? []).filter { entry in !variables.contains { $0.0 == entry.cut(byte: "=").before }
        }
        container.env = others + variables.map { "\($0)=\($1)" }
        task.containerSpec = container
    }
}

extension TaskSpec {
    /// Whether the task gets the Consul HTTP API. This is for the spec of a task, not for a service's template.
    public var usesDiscovery: Bool { containerSpec?.labels?[Label.discovery.name] == "true" }
}
