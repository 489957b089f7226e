import Platform

extension StackLabel {
    /// Lists the variables that a service has from `clusterctl app connect`, as `PROVIDER:VARIABLE` with commas between them.
    public static let connections = "martlet.stack.connections"
}

extension ServiceSpec {
    /// The entries of `StackLabel.connections`.
    public var connectedVariables: [(provider: String, variable: String)] {
        (labels?[StackLabel.connections] ?? "").split(byte: ",").map { entry in
            let (provider, variable) = entry.cut(byte: ":")
            return (String(provider), String(variable ?? ""))
        }
    }
}
