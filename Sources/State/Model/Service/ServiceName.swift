import Platform

/// Rules for service names with dots, which must not look like the names that are derived from another service.
public enum ServiceName {
    /// Why a service cannot have `name` while the service `other` exists; nil if it can.
    ///
    /// - Parameter networks: the names of the networks that `other` is attached to.
    public static func clash(of name: String, with other: String, on networks: [String]) -> String? {
        let (whole, base) = (name.lowercased(), other.lowercased())
        let suffix = whole.after(bytes: base + ".") ?? ""
        let meaning: String
        if whole == "tasks." + base {
            meaning = "all tasks of the service \(other)"
        } else if !suffix.isEmpty, suffix.utf8.allSatisfy(\.isDigit) {
            meaning = "task \(suffix) of the service \(other)"
        } else if let network = networks.first(where: { $0.lowercased() == suffix }) {
            meaning = "the service \(other) on the network \(network)"
        } else {
            return nil
        }
        return "the name \(name) also stands for \(meaning). Rename one of the two services"
    }
}
