/// The settings of a stack's services that a history changes, by keys such as `web.image`.
typealias StackValues = [String: String]

extension StackValues {
    /// Whether a service has an image that does not work.
    var isBroken: Bool { contains { $0.key.hasSuffix(".image") && Program(tag: $0.value).fate != .works } }
}

extension String {
    /// The service in a key of `StackValues`.
    var service: Substring { prefix { $0 != "." } }
}

/// Who reaches a route. Each case includes those before it.
enum Audience: Comparable, CaseIterable {
    case office, partners, everybody

    static let label = "martlet.route.allow"

    var ranges: [String] {
        switch self {
        case .office: ["10.0.0.0/8"]
        case .partners: ["10.0.0.0/8", "192.0.2.0/24"]
        case .everybody: ["0.0.0.0/0"]
        }
    }

    var labelValue: String { ranges.joined(separator: ",") }

    /// - Parameter ranges: nil for a route without a protection.
    init(admittedBy ranges: [String]?) {
        self = ranges.flatMap { given in Self.allCases.first { Set($0.ranges).isSuperset(of: given) } } ?? .everybody
    }
}

/// One version of a stack's files: a migration, a server that waits for it, and perhaps a worker.
struct HistorySource: Equatable, CustomStringConvertible {
    var migration = Program(version: 1)
    var web = Program(version: 1)
    var worker: Program?
    var hasUploads = false
    /// The service with the stack's route.
    var routed = "web"
    /// The protection of the route; nil for none.
    var audience: Audience?
    /// Whether it lacks `failure_action: pause`. Sources with uploads then ask for the rollback, and the others get it by default.
    var rollsBack = false
    var breaksBuild = false

    var description: String {
        let words = [
            "migrate \(migration)", "web \(web)", worker.map { "worker \($0)" }, hasUploads ? "uploads" : nil,
            "route on \(routed)", audience.map { "for \($0)" }, rollsBack ? "rolls back" : nil,
            breaksBuild ? "build fails" : nil,
        ]
        return words.compactMap(\.self).joined(separator: ", ")
    }

    /// The settings of a new stack from these files.
    func values(variables: [String: String]) -> StackValues {
        var values = [
            "migrate.image": "\(migration)", "migrate.mounts": "/data", "web.image": "\(web)",
            "web.mounts": hasUploads ? "/data /uploads" : "/data", "web.BANNER": variables["BANNER"] ?? "none",
            "\(routed).route": "yes",
        ]
        values["worker.image"] = worker?.description
        return values
    }

    /// The Compose file. A template builds nothing, and the migration of a push has no `restart`.
    func compose(of stack: String, by way: StackUsers.Way) -> String {
        func deploy(_ service: String) -> String {
            let protection = audience.map { ", \(Audience.label): '\($0.labelValue)'" } ?? ""
            let labels = [
                service == routed ? "martlet.route: '\(stack).test:80'\(protection)" : nil,
                service == "web" ? "martlet.discovery: 'true'" : nil,
            ].compactMap(\.self).joined(separator: ", ")
            return "{update_config: {monitor: 1s}, labels: {\(labels)}}"
        }
        // The histories have backups of the state, but no loop that backs up volumes.
        return """
            services:
              migrate:
                \(way == .template ? "image: migrate:\(migration)" : "build: .")
                \(way == .push ? "" : "restart: 'no'")
                volumes: ["data:/data"]
              web:
                image: app:\(web)
                restart: always
                environment: {BANNER: "${BANNER:-none}"}
                volumes: ["data:/data"\(hasUploads ? ", 'uploads:/uploads'" : "")]
                depends_on: {migrate: {condition: service_completed_successfully}}
                deploy: \(deploy("web"))
              \(worker.map { "worker: {image: 'app:\($0)', restart: always, deploy: \(deploy("worker"))}" } ?? "")
            volumes: {data: {}, uploads: {}}
            x-martlet: {save_data: false, \(!rollsBack ? "failure_action: pause" : hasUploads ? "failure_action: rollback" : "")}
            """
    }
}
