import Model
import Platform
import Testing

@testable import ControlAPI

@Suite struct DatabaseVersionTests {
    private func warnings(from old: String, to new: String) -> [String] {
        let service = { (image: String) in
            Service(
                id: "db", createdAt: .zero,
                spec: ServiceSpec(name: "db", taskTemplate: TaskSpec(containerSpec: ContainerSpec(image: image))))
        }
        return ServiceWarnings.list(for: service(new), after: service(old))
    }

    @Test(arguments: [
        ("postgres:16.4-alpine", "postgres:17@sha256:ab", "changes the major version of PostgreSQL, from 16 to 17"),
        (
            "postgres:9.5", "docker.io/library/postgres:9.6.2",
            "changes the major version of PostgreSQL, from 9.5 to 9.6"
        ),
        ("postgres:16", "pgvector/pgvector:0.8.0-pg17", "changes the major version of PostgreSQL, from 16 to 17"),
        ("mysql:8.0.39", "mysql:8.4", "changes the major version of MySQL, from 8.0 to 8.4"),
        (
            "hub.test:5000/mariadb:11", "hub.test:5000/mariadb:10.11",
            "changes the major version of MariaDB, from 11 to 10.11"
        ),
        ("mongo:7.0-jammy", "mongo", "may change the major version of MongoDB, from 7.0 to latest"),
    ])
    func anotherMajorVersionGetsAWarning(old: String, new: String, text: String) {
        #expect(warnings(from: old, to: new).map { $0.hasPrefix("db \(text). ") } == [true])
    }

    @Test(arguments: [
        ("postgres:16.3", "postgres:16.4-bookworm"), ("postgres:16", "postgis/postgis:16-3.4"),
        ("mysql:8", "mysql:8.4.2"),
        ("mongo", "mongo:latest@sha256:ab"), ("redis:6", "redis:7"), ("postgres-exporter:1", "postgres-exporter:2"),
        ("postgres:16", ""), ("postgres:99999999999999999999", "postgres:."),
    ])
    func otherChangesOfTheImageGetNone(old: String, new: String) { #expect(warnings(from: old, to: new) == []) }
}
