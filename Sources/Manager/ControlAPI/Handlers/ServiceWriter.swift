import HTTP
import Model
import Planning
import RouteLabels
import Store

/// Writes services as a caller of the API changes them, and notes the change among their versions.
struct ServiceWriter {
    /// In a call to the leader: who calls, as the manager knows it that was asked.
    private let author: String?

    init(_ request: HTTPRequest) {
        author = request.headers[CallerName.field]
    }

    /// - Parameters:
    ///   - former: the service before; nil for a new one.
    ///   - reason: see `ServiceVersion`.
    func write(
        _ service: Service, after former: Service?, _ reason: String, _ rules: ServiceRules,
        in transaction: inout Transaction
    ) throws {
        var service = service
        if TraefikRedirect.begins(
            for: service, after: former, stack: { service.spec.stack.map(transaction.snapshot.services(of:)) ?? [] }
        ) {
            service.redirectsHTTP = true
        }
        if let stack = service.spec.stack, stack != former?.spec.stack {
            try transaction.found(stack: stack, for: rules.view.owner(ofStackWith: service.spec.labels))
        }
        try transaction.put(service)
        let worked = former.map(rules.hasSettled) ?? false
        try VersionHistory.note(service, after: former, by: author, reason, formerWorked: worked, in: &transaction)
    }
}

/// The caller's name, as one manager tells it another, for people to read.
public enum CallerName {
    /// Clients' own are taken off.
    public static let field = "X-Martlet-Caller"
}
