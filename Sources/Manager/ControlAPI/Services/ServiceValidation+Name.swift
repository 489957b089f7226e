import Model
import Platform
import Store

extension ServiceValidation {
    /// A service's name is one or more names as `checkName` accepts them, joined by dots.
    static func checkServiceName(_ name: String?) throws {
        guard let name, name.contains(byte: "."), name.utf8.count <= Limits.nameBytes else {
            return try checkName(name)
        }
        for part in name.split(byte: ".", omittingEmptySubsequences: false) {
            guard !part.isEmpty else { throw invalid("name must be valid as a DNS name") }
            try checkName(String(part))
        }
    }

    /// Refuses a name such as `web.1` beside a service `web`, whichever of the two comes second.
    ///
    /// - Parameter spec: with networks named by their IDs.
    static func checkNameClashes(_ spec: ServiceSpec, in snapshot: Snapshot) throws {
        func check(_ dotted: ServiceSpec, _ other: ServiceSpec) throws {
            guard let name = dotted.name, name.contains(byte: ".") else { return }
            let networks = (other.taskTemplate.networks ?? other.networks ?? []).compactMap {
                snapshot.get(Network.self, $0.target)?.networkName
            }
            if let clash = ServiceName.clash(of: name, with: other.name ?? "", on: networks) { throw invalid(clash) }
        }
        let isDotted = spec.name?.contains(byte: ".") == true
        for service in isDotted ? snapshot.all(Service.self) : snapshot.services(with: .dottedName) {
            try check(spec, service.spec)
            try check(service.spec, spec)
        }
    }
}
