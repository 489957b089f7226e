import APIClient
import DockerAPI
import Model
import Stacks

/// Tells a member that the API has left out, such as `UpdateStatus` of a new service, from a misspelled one.
enum OptionalMembers {
    /// A decoder that only asks a type whether it has a key.
    private struct KeyProbe: Decoder {
        struct Answer: Error { var hasKey = false }

        let name: String
        var codingPath: [any CodingKey] { [] }
        var userInfo: [CodingUserInfoKey: Any] { [:] }

        func container<Key: CodingKey>(keyedBy type: Key.Type) throws -> KeyedDecodingContainer<Key> {
            // Some types of keys accept any text.
            throw Answer(hasKey: Key(stringValue: name) != nil && Key(stringValue: "") == nil)
        }

        func unkeyedContainer() throws -> any UnkeyedDecodingContainer { throw Answer() }
        func singleValueContainer() throws -> any SingleValueDecodingContainer { throw Answer() }
    }

    /// Whether one of the kinds of objects that commands print can have a member of this name.
    static func contains(_ name: String) -> Bool {
        let kinds: [any Decodable.Type] = [
            Service.self, ClusterTask.self, Node.self, Cluster.self, AccessTokenDetail.self, Alert.self,
            AlertReceiver.self, AlertSilence.self, ClientCertificate.self, ClusterImage.self, ImageSummary.self,
            JobSummary.self, JobRun.self, RouteSummary.self, ServiceVersion.self, StackRelease.self, StackSettings.self,
            SystemInfo.self, TaskFailure.self, TimelineEntry.self, UsageRow.self, UserDetail.self, VolumeBackup.self,
            VolumeSnapshot.self, VolumeSummary.self,
        ]
        return kinds.contains { kind in
            do { _ = try kind.init(from: KeyProbe(name: name)) } catch {
                return (error as? KeyProbe.Answer)?.hasKey == true
            }
            return false
        }
    }
}
