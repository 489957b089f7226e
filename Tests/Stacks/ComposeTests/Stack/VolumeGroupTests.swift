import Model
import TestSupport
import Testing

@testable import Compose

struct VolumeGroupTests {
    @Test func servicesThatShareVolumesAreLabelledWithTheWholeGroup() throws {
        let text = """
            services:
              web: {image: a, volumes: ["static:/s:ro"], deploy: {replicas: 3}}
              worker: {image: a, volumes: ["media:/m"]}
              app: {image: a, volumes: ["static:/s", "media:/m"], deploy: {placement: {constraints: [node.labels.disk==ssd]}}}
              db: {image: a, volumes: ["data:/d", "share:/n"]}
              one: {image: a, volumes: ["cache:/c", "share:/n"], deploy: {replicas: 2}}
              two: {image: a, volumes: ["cache:/c"], deploy: {replicas: 2}}
              logs: {image: a, volumes: ["media:/m"], deploy: {mode: global}}
            volumes: {static: , media: , data: , cache: , share: {driver_opts: {type: nfs, device: ":/x"}}}
            """
        let stack = try ProjectFiles(["compose.yaml": text]).stack()
        let labelled = { (label: String) in
            Dictionary(uniqueKeysWithValues: stack.services.map { ($0.key, $0.spec.labels?[label]) }).compactMapValues(
                \.self)
        }
        let group = "shop_media,shop_static"
        #expect(labelled(Label.volumeGroup.name) == ["web": group, "worker": group, "app": group])
        #expect(
            labelled(Label.volumeConstraints.name) == [
                "web": "node.labels.disk==ssd", "worker": "node.labels.disk==ssd",
            ])
    }

    @Test func groupNamesTheFolderOfOneMemberSoThatTheFirstTaskFindsIt() throws {
        let text = """
            services:
              migrate: {image: a, volumes: ["data:/d"]}
              app: {image: a, volumes: ["data:/d", "/srv/up:/up", "/srv/conf:/conf:ro"]}
            volumes: {data: }
            """
        let labels = try ProjectFiles(["compose.yaml": text]).stack().services.map {
            $0.spec.labels?[Label.volumeGroup.name]
        }
        #expect(labels == ["/srv/up,shop_data", "/srv/up,shop_data"])
    }
}
