package import Model
import Platform

extension StackService {
    fileprivate static let adoptedPlace = Place(file: "cluster", line: 0)

    /// Whether a release has taken it from the cluster, and not from its source.
    package var isAdopted: Bool { place == Self.adoptedPlace }
}

/// Stacks from what a cluster has, for releases without files.
extension Stack {
    /// A stack without objects.
    package init(named name: String) { self.name = name }

    /// Adds a service that no release has.
    ///
    /// - Parameter spec: with networks, secrets and configs by their names.
    package mutating func adopt(_ spec: ServiceSpec) {
        let key = spec.name?.after(bytes: name + "_").map(String.init) ?? spec.name ?? ""
        services.append(StackService(key: key, place: StackService.adoptedPlace, spec: spec))
    }

    /// Makes the stack create its own networks, secrets and configs as these are.
    package mutating func define(networks known: [Network], files all: [StackFile.Kind: [FileSpec]]) {
        let own = known.filter { $0.labels[Self.nameLabel] == name }.map { network in
            var result = StackNetwork(name: network.networkName)
            result.isInternal = network.isInternal
            result.isAttachable = network.attachable
            result.hasIPv6 = network.enableIPv6
            result.options = network.options.filter { !$0.key.hasSuffix("vxlanid_list") }
            result.labels = network.labels
            return result
        }
        // Those of the files know which subnets the user has chosen.
        networks += own.filter { network in !networks.contains { $0.name == network.name } }
        for kind in [StackFile.Kind.secret, .config] {
            for spec in all[kind] ?? [] where spec.labels?[Self.nameLabel] == name {
                files.removeAll { $0.kind == kind && $0.spec.name == spec.name }
                files.append(StackFile(kind: kind, spec: spec, hasOwnName: spec.labels?[Label.stackFile.name] == nil))
            }
        }
    }
}
