import HTTP
import Model
import Testing

@testable import Discovery

@Suite struct TaskCatalogViewTests {
    /// `web-1` is on the networks `front` and `n`, and `web-2` and `db` are on `front` alone.
    private func desk() throws -> CatalogDesk {
        let desk = try CatalogDesk()
        let front = NetworkAddress(networkID: "front", address: "10.2.0.5")
        var changes: [CatalogChange] = [
            .put(.node(CatalogNode(id: "n1", name: "host1", address: "192.0.2.1", meta: ["rack": "secret"])))
        ]
        for (id, name) in [("web-1", "web"), ("web-2", "web"), ("db", "db")] {
            var service = CatalogService(
                node: "host1", id: id, name: name, tags: [id], port: 8_080,
                meta: ["traefik.users": "secret", "tier": "gold"], taskID: id)
            let shared = id == "web-1" ? [NetworkAddress(networkID: "n", address: "10.1.0.5")] : []
            service.networks = InstanceNetworks([front] + shared, port: 80)
            let check = CatalogCheck(node: "host1", id: "check-\(id)", name: "c", status: .passing, serviceID: id)
            changes += [.put(.service(service)), .put(.check(check))]
        }
        // As a worker receives them.
        desk.apply(try CatalogCoding.changes(from: CatalogCoding.encoded(changes)))
        return desk
    }

    /// Those of a task on the network `n`.
    private func rights(granting services: String = "") throws -> CatalogRights {
        var task = makeTask("t1", of: makeService("s", "app"), on: "n1")
        task.spec.containerSpec?.labels = [Label.discovery.name: "true", "martlet.discovery.services.read": services]
        return CatalogRights(of: try #require(TaskCaller(task)))
    }

    @Test func aTaskSeesTheAddressAndPortOnTheSharedNetwork() async throws {
        let text = try await desk().ask(.get, "/v1/catalog/service/web", within: rights()).text
        #expect(text.contains(#""ServiceAddress":"10.1.0.5""#) && text.contains(#""ServicePort":80,"#))
        #expect(text.contains("gold") && !text.contains("10.2.0.5"))
    }

    @Test(arguments: [
        "catalog/services", "catalog/service/web", "catalog/node-services/host1", "health/service/web",
        "health/state/any", "health/node/host1", "health/checks/web", "health/targets",
    ])
    func everyReadOmitsWhatIsOnOtherNetworks(path: String) async throws {
        let text = try await desk().ask(.get, "/v1/" + path, within: rights()).text
        #expect(text.contains("web-1") || text.contains("10.1.0.5:80"))
        #expect(["web-2", "\"db\"", "secret"].filter { text.contains($0) } == [])
    }

    @Test func aGrantShowsAServiceAsTheHostSeesIt() async throws {
        let desk = try desk()
        #expect(try await desk.ask(.get, "/v1/catalog/service/db", within: rights()).text == "[]")
        let text = try await desk.ask(.get, "/v1/catalog/service/db", within: rights(granting: "db")).text
        #expect(text.contains(#""ServicePort":8080,"#) && !text.contains(InstanceNetworks.tag))
    }
}
