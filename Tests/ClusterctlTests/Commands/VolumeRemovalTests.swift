import Model
import Platform
import Testing

@testable import clusterctl

@Suite struct VolumeRemovalTests {
    private func volume(
        _ name: String, of stack: String? = "shop", services: [String] = ["shop_db"],
        _ change: (inout VolumeUsage) -> Void = { _ in }
    ) -> VolumeSummary {
        let record = CSIVolume(id: name, CSIVolumeRequest(name: name, driver: "local", spec: nil), at: .zero)
        var summary = VolumeSummary(record, status: "ok", users: [])
        var usage = VolumeUsage()
        usage.services = services
        change(&usage)
        summary.labels = stack.map { [StackLabel.name: $0] }
        summary.usage = usage
        return summary
    }

    private var service: ServiceSpec {
        var container = ContainerSpec(image: "db")
        container.mounts = ["shop_data", "shop_common", "custom", "shop_external"].map { name in
            var mount = Mount(type: .volume, source: name, target: "/" + name)
            mount.volumeOptions = .init()
            mount.volumeOptions?.labels = name == "shop_external" ? nil : [StackLabel.name: "shop"]
            return mount
        }
        return ServiceSpec(name: "shop_db", taskTemplate: TaskSpec(containerSpec: container))
    }

    @Test func stackLosesItsOwnVolumesAndTheirOldCopies() {
        let volumes = [
            volume("shop_data"), volume("custom"), volume("0123") { $0.isAnonymous = true },
            volume("shop_former", services: []),
            volume("shop_data.old-1", of: nil, services: []) { $0.isSetAside = true },
            volume("shop_common", services: ["blog", "shop_db"]), volume("shop_external"),
            volume("/srv", of: nil) { $0.keptBecause = "it is a directory of the node" },
            volume("shop_common.old-1", of: nil, services: []) { $0.isSetAside = true },
            volume("shop_two_data", of: "shop_two", services: []),
        ]
        let removal = VolumeRemoval(of: "shop", [service], among: volumes)
        #expect(removal.removed.map(\.name) == ["shop_data", "custom", "0123", "shop_former", "shop_data.old-1"])
        #expect(removal.kept.map(\.volume.name) == ["shop_common", "shop_external", "/srv"])
    }

    @Test func removedStackKeepsVolumesThatMayHaveBeenExternal() {
        let removal = VolumeRemoval(
            of: "shop", [], among: [volume("shop_data", services: []), volume("custom", services: [])])
        #expect(removal.removed.map(\.name) == ["shop_data"] && removal.kept.map(\.volume.name) == ["custom"])
    }

    @Test func volumeThatBecameUnusedDuringTheQuestionStays() {
        let agreed = VolumeRemoval(unused: [volume("a", services: []), volume("b")], includesNamed: true)
        let present = VolumeRemoval(
            unused: [volume("a", services: []), volume("b", services: [])], includesNamed: true)
        #expect(present.removed(alsoBy: agreed).map(\.name) == ["a"])
    }
}
