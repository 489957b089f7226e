import HTTP
import Model
import Synchronization

@testable import APIClient
@testable import clusterctl

extension StandInDaemon {
    /// Versions and plans as a test gave them.
    func addVersions(_ router: inout Router) {
        router.get("/cluster/services/{id}/versions") { [unowned self] request in
            _ = try service(try request.capture("id"))
            return try .json(state.withLock { $0.versions })
        }
        for call in ["rollback", "promote"] {
            router.post("/cluster/services/{id}/\(call)") { [unowned self] request in
                let known = try service(try request.capture("id"))
                guard request.query["version"] == "\(known.version.index)" else {
                    throw HTTPError(.internalServerError, "update out of sequence")
                }
                let target = request.query["to"].map { " to=\($0)" } ?? ""
                state.withLock { $0.versionCalls.append(call + target) }
                return .text(#"{"Warnings":null}"#)
            }
        }
        router.post("/cluster/services/plan") { [unowned self] request in
            let spec = try await request.decode(ServiceSpec.self)
            state.withLock { $0.planned.append(spec) }
            if spec.taskTemplate.containerSpec?.capabilityAdd == ["FOO"] {
                throw HTTPError(.badRequest, "rpc error: code = InvalidArgument desc = unknown capability FOO")
            }
            return try .json(state.withLock { $0.plan })
        }
        router.post("/cluster/services/plans") { [unowned self] request in
            guard let plans = state.withLock({ $0.plans }) else { throw HTTPError(.contentTooLarge, "too large") }
            let body = try await request.decode(JSONValue.self)
            state.withLock { $0.checked = body }
            return try .json(plans)
        }
        router.post("/cluster/services/check") { [unowned self] request in
            guard let objections = state.withLock({ $0.objections }) else {
                throw HTTPError(.contentTooLarge, "too large")
            }
            let body = try await request.decode(JSONValue.self)
            state.withLock { $0.checked = body }
            return try .json(objections)
        }
    }
}
