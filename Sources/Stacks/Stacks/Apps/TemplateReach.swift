import Access
package import Compose
import Model
import Platform

/// What the services of a template ask for beyond their own stack. The user has to agree to each of these.
package enum TemplateReach {
    /// One sentence for each request, sorted by the services.
    ///
    /// - Parameters:
    ///   - chosen: the labels that the installation has added, by the names of the services in the file.
    ///   - isBuiltIn: whether the template comes with Martlet. Its builds and labels need no agreement.
    package static func requests(of stack: Stack, chosen: [String: [String: String]], isBuiltIn: Bool = false)
        -> [String]
    {
        stack.services.sorted { $0.key < $1.key }.flatMap { service in
            var spec = service.spec
            spec.taskTemplate.containerSpec?.mounts?.removeAll { stack.relativeSources[$0.source ?? ""] != nil }
            let reach = ContainerOutline(of: spec) { _ in false }.reach.map { "uses \($0)" }
            let ports =
                (spec.endpointSpec?.ports ?? []).map { port in
                    "opens \(port.publishedPort.map { "port \($0)" } ?? "a free port") for its \(port.targetPort)/\((port.transport ?? .tcp).rawValue)"
                }
                + service.portRanges.map {
                    "opens a port from \($0.published.lowerBound) to \($0.published.upperBound)"
                }
            let build = (isBuiltIn ? nil : service.build).map { build in
                "builds the image \(([build.image] + build.tags).joined(separator: ", ")) from "
                    + (build.context.hasPrefix(bytes: "/") ? "the template's files" : build.context)
            }
            let labels = claims(of: spec, in: stack)
                .filter { !isBuiltIn && chosen[service.key]?[$0.key] != $0.value }
                .map { "has the label \($0)=\($1.prefix(200))" }.sorted()
            return (reach + ports + [build].compactMap(\.self) + labels).map {
                Terminal.harmless("\(service.key) \($0)")
            }
        }
    }

    /// The labels that take something of the cluster, or name an object of another stack.
    private static func claims(of spec: ServiceSpec, in stack: Stack) -> [String: String] {
        let labels = (spec.labels ?? [:]).merging(spec.taskTemplate.containerSpec?.labels ?? [:]) { own, _ in own }
        let names = Set(stack.services.flatMap { [$0.key, $0.name] } + [stack.name])
        return labels.filter { key, value in
            guard let powers = Label.declaration(of: key)?.powers, !key.hasPrefix(bytes: Label.stackNotes.prefix),
                ![Label.localPorts.name, Label.portAddresses.name].contains(key)
            else { return false }
            let isOwn = powers.contains(.namesObject) && names.contains(value)
            return !isOwn && !powers.isDisjoint(with: [.reachesNode, .namesObject, .claims])
        }
    }
}
