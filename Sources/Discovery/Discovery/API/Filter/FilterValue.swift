/// The value of a selector in a filter.
enum FilterValue {
    case text(String)
    case number(Int)
    case flag(Bool)
    case list([String])
    case map([String: String])
    case record(any FilterRecord)
    /// A selector goes on into each of them.
    case records([any FilterRecord])
    case recordMap([String: any FilterRecord])
}

/// Something with members that a filter selects by the names that they have in the JSON.
protocol FilterRecord {
    /// Nil if there is no such member.
    func member(_ name: String) -> FilterValue?
}
