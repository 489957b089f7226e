/// A limit or time of a kind of alerts: one element of `GET /cluster/alerts/limits`.
public struct AlertLimitSummary: Codable, Sendable, Equatable {
    /// The kind and the setting, as in `memory-full.used`.
    public var name: String
    /// The value that applies to objects without a label for it.
    public var value: String
    public var defaultValue: String
    /// `service` or `node` if a label of such an object overrides it.
    public var labelOf: String?

    public init(name: String, value: String, defaultValue: String, labelOf: String?) {
        self.name = name
        self.value = value
        self.defaultValue = defaultValue
        self.labelOf = labelOf
    }

    enum CodingKeys: String, CodingKey {
        case name = "Name"
        case value = "Value"
        case defaultValue = "Default"
        case labelOf = "LabelOf"
    }
}
