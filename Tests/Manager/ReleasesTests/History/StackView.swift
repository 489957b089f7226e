import ControlAPI
import Model
import RouteLabels
import Store

/// What can be seen of a stack in the cluster at one moment.
struct StackView {
    /// The definitions, by the full names of the services.
    private(set) var specs: [String: ServiceSpec] = [:]
    private(set) var values = StackValues()
    /// The services that have a running task with their current image, by their names in the files.
    private(set) var running: Set<String> = []
    /// The services that a rollback has restored, by their names in the files.
    private(set) var restored: Set<String> = []
    /// Who reaches its host; nil if no service has the route.
    let audience: Audience?
    /// Whether its host has a protection, however wide.
    let isProtected: Bool
    let record: StackSettings?
    let releases: [StackRelease]

    var variables: [String: String] { record?.variables.mapValues(\.value) ?? [:] }
    /// The names in the files of its services, sorted.
    var services: [String] { ["migrate", "web", "worker"].filter { values["\($0).image"] != nil } }
    /// Those of them with the route. A release that has failed halfway can leave two, or none.
    var routed: [String] { services.filter { values["\($0).route"] != nil } }

    init(of stack: String, _ users: StackUsers) {
        let (snapshot, route) = (users.snapshot, users.route(of: stack))
        audience = route.map { Audience(admittedBy: $0.options.allowedRanges) }
        isProtected = route?.options.allowedRanges != nil
        record = snapshot.get(StackSettings.self, stack)
        releases = snapshot.releases(of: stack)
        for service in snapshot.services(of: stack) {
            guard let name = service.name, let container = service.spec.taskTemplate.containerSpec else { continue }
            let key = String(name.dropFirst(stack.count + 1))
            specs[name] = service.spec
            values["\(key).image"] = Program(image: container.image).description
            values["\(key).user"] = container.user
            values["\(key).route"] = service.spec.labels?["martlet.route"].map { _ in "yes" }
            let mounts = (container.mounts ?? []).map(\.target).sorted()
            values["\(key).mounts"] = mounts.isEmpty ? nil : mounts.joined(separator: " ")
            for assignment in container.env ?? [] {
                let variable = assignment.prefix { $0 != "=" }
                values["\(key).\(variable)"] = String(assignment.dropFirst(variable.count + 1))
            }
            let runs = snapshot.tasks(ofService: service.id).contains {
                $0.status.state == .running && $0.spec.containerSpec?.image == container.image
            }
            if runs { running.insert(key) }
            if service.isRestored == true { restored.insert(key) }
        }
    }
}
