import APIClient
import HTTP

/// Stops a service of a swarm with a constraint that no node fulfils. Scaling to 0 would delete its containers and their anonymous
/// volumes, and does not work for global services. Each function takes a service and returns a spec.
enum SwarmStop {
    static let constraint = "node.labels.moved-to-martlet==true"
    private static let constraints = "TaskTemplate.Placement.Constraints"
    /// The label that keeps the service's own `UpdateConfig` meanwhile.
    private static let label = "moved-to-martlet"

    static func isStopped(_ service: JSONValue) -> Bool { service.strings("Spec." + constraints).contains(constraint) }

    /// The spec that stops all tasks at once.
    static func stopped(_ service: JSONValue) -> JSONValue {
        let spec = original(service)
        let update = JSONValue.object([
            "Parallelism": .integer(0), "Order": .string("stop-first"), "FailureAction": .string("continue"),
        ])
        return spec.replacing(constraints, with: JSONValue(spec.strings(constraints) + [constraint]))
            .replacing("Labels." + label, with: .string((spec["UpdateConfig"] ?? .null).compact))
            .replacing("UpdateConfig", with: update)
    }

    /// The spec that starts all tasks at once. With its own `UpdateConfig`, a failing task could roll the service back to `stopped`.
    static func starting(_ service: JSONValue) -> JSONValue {
        let spec = service["Spec"] ?? .null
        guard isStopped(service) else { return spec }
        let rest = spec.strings(constraints).filter { $0 != constraint }
        return spec.replacing(constraints, with: rest.isEmpty ? nil : JSONValue(rest))
    }

    /// The spec as it was before the import.
    static func original(_ service: JSONValue) -> JSONValue {
        let spec = starting(service)
        guard let kept = spec.at("Labels." + label)?.text else { return spec }
        let update = try? HTTPJSON.decode(JSONValue.self, from: Array(kept.utf8))
        return spec.removing("Labels." + label).replacing("UpdateConfig", with: update == .null ? nil : update)
    }
}
