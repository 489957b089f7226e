import Platform

/// A wish about an object's labels as Docker's filters word it: `key=value`, or `key` for any value.
public enum LabelSelector {
    /// Whether the labels are what the selector wants.
    public static func matches(_ selector: String, _ labels: [String: String]) -> Bool {
        guard let equals = selector.firstIndex(byte: "=") else { return labels[bytes: selector] != nil }
        let wanted = selector[selector.utf8.index(after: equals)...]
        return labels[bytes: String(selector[..<equals])]?.hasSameBytes(as: wanted) ?? false
    }
}
