import APIClient
import Model
import Platform

/// The plan for a group of Docker's objects that switch together: a stack, a Compose project, a service or a container, with all
/// others that share its volumes.
struct Application: Sendable {
    /// The name of the plan for images, volumes, networks and configs that nothing uses.
    static let unused = "unused"

    /// A service to create. It names its networks, secrets and configs by name.
    struct Service: Sendable {
        /// The service as Docker returned it.
        var source: JSONValue
        var spec: ServiceSpec
        var imageID: String?
    }

    /// A container to create.
    struct Container: Sendable {
        var state: Journal.Container
        /// The body of `POST /containers/create`.
        var request: JSONValue
        var imageID: String
    }

    /// An image to load on the node of a host.
    struct Image: Sendable, Hashable {
        var id: String
        var tags: [String]
        /// A host on which Docker has the image.
        var source: String
        var host: String
    }

    /// A secret or config to create.
    struct File: Sendable {
        var kind: FileKind
        var spec: FileSpec
        /// For a secret: the file from which a running task reads it.
        var source: (host: String, path: String)?
    }

    /// The names of its stacks, projects, services and containers; sorted and never empty.
    var names: [String]
    /// The journal of an earlier run.
    var earlier: Journal?
    /// The journal with which a switch begins.
    var journal: Journal
    var services: [Service] = []
    var containers: [Container] = []
    var images: [Image] = []
    var files: [File] = []
    /// Networks to create. Those without a host belong to the cluster.
    var networks: [(host: String?, request: NetworkRequest)] = []
    /// The bodies of `POST /volumes/create`.
    var volumes: [(host: String, request: JSONValue)] = []
    /// The IDs of the services and containers that mount volumes.
    var volumeUsers: Set<String> = []
    /// Mounted files and folders of hosts whose node is another machine. They are not copied.
    var hostPaths: [(host: String, path: String)] = []
    /// Differences that the user should know.
    var notes: [String] = []
    /// Reasons why the application cannot be imported, each with a remedy.
    var obstacles: [String] = []

    init(names: [String]) {
        self.names = names
        journal = Journal(name: names.first ?? Self.unused, names: names)
    }

    var name: String { journal.name }

    /// Whether Docker's side may still have the newest data, so that everything is checked and copied.
    var needsCopy: Bool { earlier == nil || earlier?.phase == .stopping }

    var isEmpty: Bool {
        journal.members.isEmpty && volumes.isEmpty && images.isEmpty && files.isEmpty && networks.isEmpty
    }

    /// Differences that are the same for many applications. A plan shows each of them once.
    var generalNotes: [String] {
        guard needsCopy, !journal.members.isEmpty else { return [] }
        return ["files that containers have written outside of volumes and bind mounts are not copied"]

    }

    /// The changes that the managers can try in advance.
    var deployment: Deployment {
        let specs = { (kind: FileKind) in files.filter { $0.kind == kind }.map { FileSpec(name: $0.spec.name) } }
        return Deployment(
            removals: [], networks: networks.filter { $0.host == nil }.map(\.request), secrets: specs(.secret),
            configs: specs(.config), services: services.map(\.spec.owningVolumes))
    }

    /// Whether the task of a planned step would still wait after the switch, which binds each slot to the node of its copy.
    ///
    /// Other nodes have volumes of the same name if the swarm has moved the task since an earlier attempt. The managers then
    /// ask for the binding that the switch makes.
    func isStuck(_ step: ServicePlan.Step) -> Bool {
        let slot = step.task.lowercased()
        let isChosen =
            step.reason?.hasSuffix("'clusterctl volume bind \(slot) NODE'") == true
            && journal.volumes.contains { $0.slots.contains(slot) }
        return step.action == .wait && !isChosen
    }

    mutating func note(_ text: String) { if !notes.contains(text) { notes.append(text) } }
    mutating func refuse(_ text: String) { if !obstacles.contains(text) { obstacles.append(text) } }

    /// The plan as the user sees it.
    ///
    /// - Parameter sizes: the size of each volume that is copied.
    func lines(sizes: [VolumeCopy: String]) -> [String] {
        let title = name + (names.count > 1 ? ", together with " + names.dropFirst().joined(separator: ", ") : "")
        let remarks = notes.map { "  Note: \($0)" } + obstacles.map { "  Cannot import: \($0)" }
        if earlier?.phase == .done { return ["\(title): already imported"] + remarks }
        var lines = [title + (earlier == nil ? "" : ": an earlier run did not finish")]
        guard needsCopy else { return lines + remarks }
        lines += services.map { "  + service \($0.spec.name ?? "")" }
        lines += containers.map { "  + container \($0.state.name) on \($0.state.host)" }
        lines += volumes.map { host, request in
            let copy = journal.volumes.first { $0.host == host && $0.newName == request.string("Name") }
            let detail = copy.map { sizes[$0] ?? "copied" } ?? "mounted with the same options, not copied"
            return "  + volume \(copy?.shortName ?? request.string("Name")) on \(host) (\(detail))"
        }
        lines += Set(images.map { "  + image \($0.tags.first ?? $0.id)" }).sorted()
        lines += networks.map { "  + network \($0.request.name)" + ($0.host.map { " on \($0)" } ?? "") }
        lines += files.map {
            "  + \($0.kind) \($0.spec.name)" + ($0.source == nil ? "" : " (read from a running task)")
        }
        return lines + remarks
    }
}

extension ServiceSpec {
    /// The spec for the managers' checks, in which external volumes belong to the stack. The managers would refuse those as missing,
    /// although the import creates them.
    var owningVolumes: ServiceSpec {
        guard let stack, let mounts = taskTemplate.containerSpec?.mounts else { return self }
        var spec = self
        for (index, mount) in mounts.enumerated() where mount.volumeName != nil {
            var options = mount.volumeOptions ?? .init()
            options.labels = [StackLabel.name: stack].merging(options.labels ?? [:]) { $1 }
            spec.taskTemplate.containerSpec?.mounts?[index].volumeOptions = options
        }
        return spec
    }
}
