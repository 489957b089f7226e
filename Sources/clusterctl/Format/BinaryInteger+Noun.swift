extension BinaryInteger {
    /// The number with a noun whose plural ends in s: `1 node`, `2 nodes`.
    func of(_ noun: String) -> String { "\(self) \(noun)\(self == 1 ? "" : "s")" }
}
