/// Something of a node that tasks reserve besides processors and memory, such as GPUs (Engine API `GenericResource`). Exactly one
/// field is set.
public struct GenericResource: Codable, Sendable, Hashable {
    /// So many of a kind that are all alike.
    public var discrete: Discrete?
    /// One of a kind, by its name.
    public var named: Named?

    /// So many of `kind`.
    public init(_ kind: String, count: Int64) { discrete = Discrete(kind: kind, value: count) }

    /// The one of `kind` that is called `name`.
    public init(_ kind: String, name: String) { named = Named(kind: kind, value: name) }

    /// Empty where no field is set.
    public var kind: String { discrete?.kind ?? named?.kind ?? "" }

    /// How many it stands for.
    public var count: Int64 { discrete?.value ?? (named == nil ? 0 : 1) }

    enum CodingKeys: String, CodingKey {
        case discrete = "DiscreteResourceSpec"
        case named = "NamedResourceSpec"
    }

    /// A number of equal things.
    public struct Discrete: Codable, Sendable, Hashable {
        public var kind: String
        public var value: Int64

        public init(kind: String, value: Int64) {
            self.kind = kind
            self.value = value
        }

        enum CodingKeys: String, CodingKey {
            case kind = "Kind"
            case value = "Value"
        }
    }

    /// A thing with a name.
    public struct Named: Codable, Sendable, Hashable {
        public var kind: String
        public var value: String

        public init(kind: String, value: String) {
            self.kind = kind
            self.value = value
        }

        enum CodingKeys: String, CodingKey {
            case kind = "Kind"
            case value = "Value"
        }
    }
}
