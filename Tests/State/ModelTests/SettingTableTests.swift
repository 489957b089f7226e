import DockerAPI
import Model
import Platform
import TestSupport
import Testing

/// Every setting that the product reads has a row with its rights. `ComposeKeyTests` does the same for Compose files.
@Suite struct SettingTableTests {
    private static let sources = Project.root + "/Sources"

    /// The string literals in the lines of a file that contain one of the marks.
    private func literals(in file: String, besideAnyOf marks: [String]) throws -> Set<String> {
        var found = Set<String>()
        for line in try Files.readText("\(Self.sources)/\(file)").lines {
            for mark in marks {
                guard let rest = line.cut(bytes: mark).after else { continue }
                let names = rest.prefix { $0 != ":" && $0 != ")" && $0 != "]" }.split(byte: ",")
                found.formUnion(
                    names.map { $0.filter { $0 != "\"" && $0 != " " } }.filter { $0 != "_" && $0 != "letkey?" })
            }
        }
        return found
    }

    @Test func membersOfServicesAndStackSettingsAreThoseOfTheTables() {
        let task = TaskSpec(containerSpec: nil)
        let values: [Any] = [
            ServiceSpec(name: nil, taskTemplate: task), task, EndpointSpec(), ContainerSpec(image: ""), HostOptions(),
        ]
        let members = values.flatMap { SettingTable.memberNames(of: $0, onlySet: false) }
        #expect(Set(members).symmetricDifference(SettingTable.members.names) == [])
        let settings = SettingTable.memberNames(of: StackSettings(of: "shop", at: .zero), onlySet: false)
        #expect(settings.sorted() == SettingTable.stackSettings.names)
    }

    @Test func everyOptionOfRoutesMiddlewaresAndBuildsHasARow() throws {
        let routes = try literals(in: "State/RouteLabels/Labels/RouteGroup.swift", besideAnyOf: ["case \""])
        #expect(routes.sorted() == SettingTable.routeOptions.names)
        let middlewares = try literals(
            in: "State/RouteLabels/Traefik/TraefikMiddlewares.swift", besideAnyOf: ["case \""])
        #expect(
            middlewares.count > 8
                && middlewares.filter { SettingTable.traefikSettings["middleware.\($0)"] == nil } == [])
        let marks = ["query[\"", "query.flag(\"", "values(of: \"", "number(\""]
        let builds = try literals(in: "Containers/Builder/API/BuildRequest+Query.swift", besideAnyOf: marks)
            .union(
                literals(
                    in: "Containers/Builder/BuildKit/Build/BuildRequest+Frontend.swift",
                    besideAnyOf: ["case \"", "case (\""]))
        #expect(builds.count > 30 && builds.filter { SettingTable.buildOptions[$0] == nil } == [])
    }

    @Test func hostOptionsReachTheNodeExactlyWhereTheTableSaysSo() throws {
        let values = [
            "-1", "1", "true", "\"host\"", "[\"host\"]", "{\"a\":\"b\"}",
            "[{\"Path\":\"a\",\"PathOnHost\":\"a\",\"Weight\":1,\"Rate\":1}]",
        ]
        for key in HostOptions.CodingKeys.allCases where key != .userNamespace {
            let given = values.compactMap {
                try? JSON.decode(HostOptions.self, from: Array("{\"\(key.rawValue)\":\($0)}".utf8))
            }
            let member = try #require(given.flatMap { SettingTable.memberNames(of: $0, onlySet: true) }.first, "\(key)")
            #expect(
                given.contains(where: \.reachesHost) == SettingTable.members[member]?.powers.contains(.reachesNode),
                "\(key)")
        }
    }
}
