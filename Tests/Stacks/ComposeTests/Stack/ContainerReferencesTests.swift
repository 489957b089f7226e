import DockerAPI
import Model
import Testing

@testable import Compose

struct ContainerReferencesTests {
    private func files(_ setting: String) -> ProjectFiles {
        ProjectFiles([
            "compose.yaml": """
            services:
              app: {image: a, \(setting)}
              db: {image: b, container_name: store, volumes: ["data:/data", "./conf:/conf:ro", {type: tmpfs, target: /run}]}
              chain: {image: c, volumes_from: [db], volumes: ["other:/data"]}
              anonymous: {image: d, volumes: [/cache]}
              bare: {image: e}
            volumes: {data: , other: }
            """
        ])
    }

    @Test(arguments: [("store", "shop_db"), ("shop-bare-1", "shop_bare")])
    func networkOfAContainerOfTheStackIsShared(container: String, main: String) throws {
        #expect(try files("network_mode: 'container:\(container)'").stack()["app"]?.spec.group?.service == main)
    }

    @Test(arguments: [
        ("[db]", "shop_data:/data"), ("['container:store:ro']", "shop_data:/data:ro"), ("[chain]", "shop_other:/data"),
        ("[chain, 'db:rw']", "shop_data:/data"), ("[db], volumes: ['/own:/data']", "/own:/data"),
    ])
    func mountsAreInheritedFromAServiceThatStartsFirst(sources: String, data: String) throws {
        let stack = try files("volumes_from: \(sources)").stack()
        let mounts = stack["app"]?.spec.taskTemplate.containerSpec?.mounts ?? []
        #expect(
            mounts.map { "\($0.source ?? ""):\($0.target)\($0.readOnly == true ? ":ro" : "")" } == [
                data, "/work/conf:/conf:ro",
            ])
        #expect(stack.services.last?.key == "app" && !stack.notices.contains { $0.divertsData })
    }

    @Test(arguments: [
        "volumes_from: [anonymous]", "volumes_from: [bare]", "volumes_from: ['container:outside']",
        "network_mode: 'container:outside'", "networks: {default: {ipv4_address: 10.0.0.5}}",
    ])
    func settingThatCannotBeKeptIsMarked(setting: String) throws {
        #expect(try files(setting).stack().notices.filter(\.divertsData).map(\.place?.line) == [2])
    }

    @Test func circleIsRefused() {
        #expect(
            files("volumes_from: [app]").problem()
                == "compose.yaml:2: services.app.volumes_from leads back to the service itself")
    }
}
