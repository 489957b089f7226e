import APIClient
import Compose
import DockerAPI
import HTTP
import Model
import Platform

/// Warns of `condition: service_healthy` for a service without a health check. Such a service counts as healthy once it runs.
enum HealthConditions {
    static func warn(_ stack: Stack, _ session: Session) async {
        var notices: [Notice] = []
        for service in stack.services {
            let waiting = stack.services.filter { $0.dependencies[service.key] == .healthy }
            guard !waiting.isEmpty, let lack = await lack(of: service, session) else { continue }
            for other in waiting {
                let notice = Notice(
                    "\(lack), service_healthy only waits until \(service.key) runs", subject: "service \(other.key)",
                    key: "depends_on.\(service.key)", at: other.place)
                notices.append(notice)
            }
        }
        session.console.warn(of: Notice.summary(of: notices))
    }

    /// The start of the warning; nil if the service has a health check.
    private static func lack(of service: StackService, _ session: Session) async -> String? {
        guard let container = service.spec.taskTemplate.containerSpec else { return nil }
        let certain = "\(service.key) has no health check. Without one"
        if let check = container.healthcheck, check.test?.isEmpty == false { return check.isActive ? nil : certain }
        guard let image = try? await session.engine.fetch(JSONValue.self, ["images", container.image, "json"]) else {
            return "\(service.key) has no health check in the files. If its image has none either"
        }
        let test = image["Config"]?["Healthcheck"]?["Test"]?.array?.first?.text
        return ["CMD", "CMD-SHELL"].contains(test ?? "") ? nil : certain
    }
}
