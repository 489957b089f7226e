/// Follows where the data of each volume really is, whatever the managers believe. In the simulation each volume belongs to one slot.
struct VolumeWatch {
    private unowned let simulation: ControlPlaneSimulation
    /// The node on which a container has written to each volume.
    private var places: [String: String] = [:]
    /// The task that writes to each volume now.
    private var writers: [String: String] = [:]

    init(_ simulation: ControlPlaneSimulation) { self.simulation = simulation }

    /// No task starts without the data of its slot, and two tasks never write to it at once.
    mutating func began(_ taskID: String, on nodeID: String, with volumes: [String]) {
        for name in volumes {
            if let place = places[name] {
                if place != nodeID {
                    simulation.fail("\(taskID) starts on \(nodeID), and the data of \(name) is on \(place)")
                }
                simulation.reach(.taskReturnedToVolume)
            }
            if let writer = writers[name] { simulation.fail("\(taskID) writes to \(name) beside \(writer)") }
            (places[name], writers[name]) = (nodeID, taskID)
        }
    }

    mutating func ended(_ taskID: String) { writers = writers.filter { $0.value != taskID } }
}
