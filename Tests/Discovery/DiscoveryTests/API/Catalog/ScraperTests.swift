import HTTP
import TestSupport
import Testing

@testable import Discovery

/// scenarios.md, What scrapers and proxies expect: Prometheus' `consul_sd`, which Debian's package lacks, by its requests.
@Suite struct ScraperTests {
    /// 7: the full list each time, `[]` for none, with the labels of `consul_sd`.
    @Test func targetsAreListedAsHTTPDiscoveryReadsThem() async throws {
        let desk = try CatalogDesk()
        #expect(try await desk.ask(.get, "/v1/health/targets").text == "[]")
        desk.fill()
        let all = try await desk.ask(.get, "/v1/health/targets")
        #expect(all.response.headers["Content-Type"] == "application/json")
        #expect(
            all.text.hasPrefix(
                #"[{"targets":["10.1.0.7:8080"],"labels":{"__meta_consul_address":"10.0.0.1","__meta_consul_dc":"dc1","#
                    + #""__meta_consul_health":"passing","__meta_consul_node":"host1","__meta_consul_service":"web","#
                    + #""__meta_consul_service_address":"10.1.0.7","__meta_consul_service_id":"web-1","#
                    + #""__meta_consul_service_port":"8080","__meta_consul_tags":",blue,","__meta_consul_metadata_rack":"a","#
                    + #""__meta_consul_service_metadata_version":"2"}},{"targets":["10.0.0.2:8080"]"#), "\(all.text)")
        #expect(try await desk.ask(.get, "/v1/health/targets/web?passing").text.ranges(of: "targets").count == 1)
        #expect(try await desk.ask(.get, "/v1/health/targets?tag=blue").text.ranges(of: "targets").count == 1)
        #expect(try await desk.ask(.get, "/v1/health/targets/none").text == "[]")
    }

    /// 8: an answer with the same index is ignored, an empty address means the node's, and critical instances are there too.
    @Test func everyChangeOfAnInstanceComesWithANewIndex() async throws {
        let desk = try CatalogDesk()
        desk.fill()
        let services = try await desk.ask(.get, "/v1/catalog/services?stale=&wait=30000ms")
        #expect(services.text == #"{"web":["blue"]}"#)
        var last = try await desk.ask(.get, "/v1/health/service/web?stale=&wait=30000ms")
        #expect(last.text.contains(#""Address":"","#) && last.text.contains(#""Address":"10.0.0.2""#))
        let second = CatalogService(node: "host2", id: "web-2", name: "web", tags: ["new"], port: 8080)
        let changes: [CatalogChange] = [
            .put(.check(CatalogCheck(node: "host2", id: "http", name: "HTTP", status: .critical, serviceID: "web-2"))),
            .put(.service(second)), .put(.node(CatalogNode(name: "host2", address: "10.0.0.9"))),
            .removeCheck(node: "host2", id: "http"), .removeService(node: "host2", id: "web-2"), .removeNode("host1"),
        ]
        for change in changes {
            let query = "/v1/health/service/web?index=\(last.index)&stale=&wait=30000ms"
            let waiting = Task { try await desk.ask(.get, query) }
            try await eventually { desk.keeper.waiting == 1 }
            desk.apply([change])
            let next = try await waiting.value
            #expect(next.index > last.index && next.text != last.text, "\(change)")
            last = next
        }
        #expect(last.text == "[]")
        #expect(try await desk.ask(.get, "/v1/catalog/services?index=1&stale=&wait=30000ms").text == "{}")
    }

    /// 10: one that watches 1,000 services by long polls hears of each.
    @Test func aThousandServicesAreWatchedAtOnce() async throws {
        let desk = try CatalogDesk()
        let count = 1_000
        desk.apply([.put(.node(CatalogNode(name: "host1", address: "10.0.0.1")))])
        func service(_ number: Int, port: Int) -> CatalogChange {
            .put(.service(CatalogService(node: "host1", id: "s\(number)", name: "service-\(number)", port: port)))
        }
        desk.apply((0..<count).map { service($0, port: 1) })
        let heard = try await withThrowingTaskGroup(of: Bool.self) { group in
            for number in 0..<count {
                group.addTask {
                    let answer = try await desk.ask(.get, "/v1/health/service/service-\(number)?index=2&wait=60s")
                    return answer.index == 3 && answer.text.contains(#""Port":2,"#)
                }
            }
            try await eventually { desk.keeper.waiting == count }
            desk.apply((0..<count).map { service($0, port: 2) })
            return try await group.reduce(into: 0) { $0 += $1 ? 1 : 0 }
        }
        #expect(heard == count)
        #expect(desk.keeper.waiting == 0)
    }
}
