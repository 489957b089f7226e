import Model
import Testing

@testable import ControlAPI
@testable import Planning

struct MountValidationTests {
    @Test func volumesBindsAndTmpfsAreTaken() throws {
        try MountValidation.check(Mount(type: .volume, source: "data", target: "/d"))
        try MountValidation.check(Mount(type: nil, target: "/anonymous"))
        try MountValidation.check(Mount(type: .bind, source: "/h", target: "/d"))
        try MountValidation.check(Mount(type: .tmpfs, target: "/t"))
    }

    @Test(arguments: [
        Mount(type: .volume, source: "a/b", target: "/d"), Mount(type: .volume, source: "data", target: "d"),
        Mount(type: .bind, source: "h", target: "/d"), Mount(type: .tmpfs, source: "/x", target: "/t"),
        Mount(type: .image, source: "web:1", target: "/i"),
    ])
    func othersAreRefused(_ mount: Mount) {
        #expect(throws: Refusal.self) { try MountValidation.check(mount) }
    }

    @Test func partsOfVolumesAreInsideTheVolume() throws {
        func part(_ path: String, of source: String?) -> Mount {
            var mount = Mount(type: .volume, source: source, target: "/d")
            mount.volumeOptions = Mount.VolumeOptions()
            mount.volumeOptions?.subpath = path
            return mount
        }
        try MountValidation.check(part("a/b", of: "data"))
        try MountValidation.check(part("", of: nil))
        for (path, source) in [("/a", "data"), ("../a", "data"), ("a", nil)] {
            #expect(throws: Refusal.self) { try MountValidation.check(part(path, of: source)) }
        }
    }
}
