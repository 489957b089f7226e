import Platform

extension ServiceSpec {
    /// The entries of `Label.connections`.
    public var connectedVariables: [(provider: String, variable: String)] {
        (labels?[Label.connections.name] ?? "").split(byte: ",").map { entry in
            let (provider, variable) = entry.cut(byte: ":")
            return (String(provider), String(variable ?? ""))
        }
    }
}
