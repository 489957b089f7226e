import Platform
import Testing

@testable import Discovery

@Suite struct LocalRegistryTests {
    @Test func aCheckMayMoveToAnotherService() {
        var registry = LocalRegistry()
        for id in ["a", "b"] {
            let service = CatalogService(node: "", id: id, name: id)
            registry.register(ServiceRegistration(service: service, checks: []), replacesChecks: false, at: .zero)
        }
        var check = CheckDefinition()
        (check.id, check.ttl, check.serviceID) = ("c", .seconds(60), "a")
        registry.register(check, at: .zero)
        check.serviceID = "b"
        registry.register(check, at: .zero)
        #expect(registry.checks(of: CatalogName(exactly: "a")).isEmpty)
        #expect(registry.checks(of: CatalogName(exactly: "b")).map(\.definition) == [check])
    }

    /// Composed and decomposed letters are different IDs.
    @Test func iDsAreBytes() {
        var registry = LocalRegistry()
        for id in ["\u{E9}", "e\u{301}"] {
            let service = CatalogService(node: "", id: id, name: "cafe")
            registry.register(ServiceRegistration(service: service, checks: []), replacesChecks: false, at: .zero)
        }
        #expect(registry.services.count == 2)
    }
}
