import Model

/// The labels that give the objects of a stack to its team.
extension Stack {
    /// Adds labels to all services, networks, secrets and configs that the stack creates. Volumes get those of their services.
    public mutating func add(labels: [String: String]) {
        for index in services.indices { services[index].spec.labels?.merge(labels) { $1 } }
        addToNetworksAndFiles(labels) { $1 }
    }

    /// Gives the networks, secrets and configs that the stack creates those of these labels that all its services have. The files
    /// cannot label what a deployment generates, such as the secret of a hidden variable. A value in the files stays.
    public mutating func share(labels: [String: String]) {
        let common = labels.filter { label in services.allSatisfy { $0.spec.labels?[label.key] == label.value } }
        addToNetworksAndFiles(common) { own, _ in own }
    }

    private mutating func addToNetworksAndFiles(_ labels: [String: String], choose: (String, String) -> String) {
        for index in networks.indices where !networks[index].isExternal {
            networks[index].labels.merge(labels, uniquingKeysWith: choose)
        }
        for index in files.indices where !files[index].isExternal {
            files[index].spec.labels?.merge(labels, uniquingKeysWith: choose)
        }
    }
}
